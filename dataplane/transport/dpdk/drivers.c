/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of driver quirks; see drivers.h. The sources named are DPDK's.
 */
#include "dataplane/transport/dpdk/drivers.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "rings/base/bits.h"

#include <stdio.h>
#include <string.h>

static const struct cn_dpdk_driver drivers[] = {
	/* By default mlx5 copies small packets into the descriptor only with eight transmit queues
	 * or more (doc/guides/nics/mlx5.rst). Scatter: mlx5_rxq_new(), mlx4_rx_queue_setup(). */
	{.name = "mlx5_pci",
		.kernel_driver = "mlx5_core",
		.default_arg = "txqs_min_inline=0",
		.fixed_scatter = true},
	{.name = "net_mlx4", .kernel_driver = "mlx4_core", .fixed_scatter = true},
	/* Unlike ice and iavf, i40e does not set WB_ON_ITR in i40e_dev_rx_queue_intr_disable(). */
	{.name = "net_i40e", .needs_interrupt = true},
	/* ice_phy_conf_link() takes the card's default for negotiation. */
	{.name = "net_ice", .always_negotiates = true},
	/* sfc_fec_capa_check() compares the mode with the speed that the link has now. */
	{.name = "net_sfc_efx", .fec_before_start = true},
};

const struct cn_dpdk_driver *cn_drivers_find(const char *name)
{
	static const struct cn_dpdk_driver ordinary = {.name = ""};

	for (size_t i = 0; i < CN_ARRAY_LEN(drivers) && name != NULL; i++) {
		if (strcmp(drivers[i].name, name) == 0) {
			return &drivers[i];
		}
	}
	return &ordinary;
}

const struct cn_dpdk_driver *cn_drivers_of_kernel(const char *kernel_driver)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(drivers); i++) {
		const char *name = drivers[i].kernel_driver;
		if (name != NULL && strcmp(name, kernel_driver) == 0) {
			return &drivers[i];
		}
	}
	return NULL;
}

void cn_drivers_devargs(const struct cn_dpdk_driver *d, const char *device, char *ret, size_t cap)
{
	if (d == NULL || d->default_arg == NULL ||
		cn_device_name_arg(device, d->default_arg) != NULL) {
		(void)snprintf(ret, cap, "%s", device);
	} else {
		(void)snprintf(ret, cap, "%s,%s", device, d->default_arg);
	}
}
