/* SPDX-License-Identifier: BSD-3-Clause */
/* The syntax of a bond; see bond_args.h. */
#include "dataplane/transport/dpdk/bond_args.h"

#include "dataplane/transport/dpdk/device_name.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NO_MODE UINT32_MAX

/** Linux's names, in the order of the modes' numbers. */
static const char *const modes[] = {"balance-rr", "active-backup", "balance-xor", "broadcast",
	"802.3ad", "balance-tlb", "balance-alb"};

/** One argument, "key=value". It ends at a comma outside brackets. */
struct arg {
	const char *text;
	int len;
	const char *value; /**< without its brackets */
	int value_len;
	bool is_unclosed; /**< its opening bracket has no closing one at the argument's end */
};

/** Moves to the next argument; a zeroed `a` moves to the first. @return false: there is none */
static bool next_arg(const char *device, struct arg *a)
{
	const char *s = a->text == NULL ? device + strcspn(device, ",") : a->text + a->len;
	const char *end;

	if (*s == '\0') {
		return false;
	}
	*a = (struct arg){.text = ++s};
	s += strcspn(s, "=,");
	s += *s == '=';
	if (*s == '[') {
		a->value = s + 1;
		a->value_len = (int)strcspn(a->value, "]");
		s = a->value + a->value_len;
		end = s + strcspn(s, ",");
		a->is_unclosed = end != s + 1;
	} else {
		a->value = s;
		a->value_len = (int)strcspn(s, ",");
		end = s + a->value_len;
	}
	a->len = (int)(end - a->text);
	return true;
}

static bool has_key(const struct arg *a, const char *key)
{
	return strcspn(a->text, "=,") == strlen(key) && strncmp(a->text, key, strlen(key)) == 0;
}

static bool is_member(const struct arg *a)
{
	return has_key(a, "member") || has_key(a, "slave");
}

static uint32_t mode_of(const struct arg *a)
{
	for (uint32_t i = 0; i < CN_ARRAY_LEN(modes); i++) {
		if ((a->value_len == 1 && a->value[0] == (char)('0' + i)) ||
			((size_t)a->value_len == strlen(modes[i]) &&
				strncmp(a->value, modes[i], strlen(modes[i])) == 0)) {
			return i;
		}
	}
	return NO_MODE;
}

/** @return what is wrong with the argument; NULL: nothing */
static const char *add_member(const struct arg *a, struct cn_bond_args *bond)
{
	char *member;

	if (bond->n_members == CN_BOND_MEMBERS) {
		return "a bond has at most 4 members";
	}
	member = bond->member[bond->n_members++];
	(void)snprintf(member, sizeof bond->member[0], "%.*s", a->value_len, a->value);
	if (a->is_unclosed) {
		return "a member with arguments is written as member=[DEVICE,KEY=VALUE]";
	}
	if (cn_device_name_is_bond(member) || cn_device_name_is_xdp(member)) {
		return "a member is a PCI address or a virtual device other than a bond or AF_XDP; "
		       "for interfaces, make a bond in the kernel and name that as the device";
	}
	return NULL;
}

static const char *read_arg(const struct arg *a, struct cn_bond_args *bond)
{
	if (is_member(a)) {
		return add_member(a, bond);
	}
	if (!has_key(a, "mode")) {
		return NULL; /* the driver judges it */
	}
	if (bond->mode != NO_MODE) {
		return "a bond has only one mode";
	}
	bond->mode = mode_of(a);
	return bond->mode != NO_MODE ? NULL
				     : "expected active-backup, 802.3ad, or a number from 0 to 6";
}

int cn_bond_args_read(const char *device, char *errbuf, uint32_t errlen, struct cn_bond_args *ret)
{
	int name_len = (int)strcspn(device, ",");

	ret->mode = NO_MODE;
	ret->n_members = 0;
	for (struct arg a = {0}; next_arg(device, &a);) {
		const char *wrong = read_arg(&a, ret);
		if (wrong != NULL) {
			(void)snprintf(errbuf, errlen, "device %.*s: \"%.*s\": %s", name_len,
				device, a.len, a.text, wrong);
			ret->n_members = 0;
			return -EINVAL;
		}
	}
	if (ret->mode == NO_MODE || ret->n_members == 0) {
		(void)snprintf(errbuf, errlen,
			"device %.*s: the bond has no %s: write it as "
			"%.*s,mode=active-backup,member=0000:3b:00.0,member=0000:3b:00.1",
			name_len, device, ret->mode == NO_MODE ? "mode" : "members", name_len,
			device);
		ret->n_members = 0;
		return -EINVAL;
	}
	return 0;
}

void cn_bond_args_cards(const char *device, struct cn_bond_args *ret)
{
	if (!cn_device_name_is_bond(device)) {
		ret->mode = NO_MODE;
		ret->n_members = 1;
		(void)snprintf(ret->member[0], sizeof ret->member[0], "%s", device);
	} else if (cn_bond_args_read(device, NULL, 0, ret) != 0) {
		ret->mode = NO_MODE;
	}
}

bool cn_bond_args_has_hardware(const char *device)
{
	struct cn_bond_args cards;
	bool found;

	cn_bond_args_cards(device, &cards);
	found = cards.n_members == 0;
	for (uint32_t i = 0; i < cards.n_members; i++) {
		found = found || cn_device_name_is_pci(cards.member[i]) ||
			cn_device_name_is_vmbus(cards.member[i]);
	}
	return found;
}

uint32_t cn_bond_args_n_cards(const char *device)
{
	struct cn_bond_args cards;

	cn_bond_args_cards(device, &cards);
	return cards.n_members != 0 ? cards.n_members : CN_BOND_MEMBERS;
}

void cn_bond_args_for_driver(const char *device, const char *member_key, char *ret, uint32_t cap)
{
	(void)snprintf(ret, cap, "%.*s", (int)strcspn(device, ","), device);
	for (struct arg a = {0}; next_arg(device, &a);) {
		size_t at = strlen(ret);
		if (is_member(&a) || has_key(&a, "primary")) {
			(void)snprintf(ret + at, cap - at, ",%s=%.*s",
				is_member(&a) ? member_key : "primary", (int)strcspn(a.value, ",]"),
				a.value);
		} else if (has_key(&a, "mode")) {
			(void)snprintf(ret + at, cap - at, ",mode=%u", mode_of(&a));
		} else {
			(void)snprintf(ret + at, cap - at, ",%.*s", a.len, a.text);
		}
	}
}

/** A PCI address of domain 0 may be written without the domain. */
static bool is_same_card(const char *a, const char *b)
{
	a += strstr(a, "0000:") == a ? strlen("0000:") : 0;
	b += strstr(b, "0000:") == b ? strlen("0000:") : 0;
	return strcspn(a, ",") == strcspn(b, ",") && strncasecmp(a, b, strcspn(a, ",")) == 0;
}

static uint32_t count_uses(const char *card, const char *const *devices, uint32_t n)
{
	struct cn_bond_args cards;
	uint32_t uses = 0;

	for (uint32_t i = 0; i < n; i++) {
		cn_bond_args_cards(devices[i], &cards);
		for (uint32_t k = 0; k < cards.n_members; k++) {
			uses += is_same_card(card, cards.member[k]);
		}
	}
	return uses;
}

int cn_bond_args_check_distinct(
	const char *const *devices, uint32_t n, char *errbuf, uint32_t errlen)
{
	struct cn_bond_args bond;

	for (uint32_t i = 0; i < n; i++) {
		cn_bond_args_cards(devices[i], &bond);
		for (uint32_t k = 0; k < bond.n_members && cn_device_name_is_bond(devices[i]);
			k++) {
			const char *card = bond.member[k];
			if (count_uses(card, devices, n) > 1) {
				(void)snprintf(errbuf, errlen,
					"device %.*s: its member %.*s is named twice; each member "
					"and each port needs a card of its own",
					(int)strcspn(devices[i], ","), devices[i],
					(int)strcspn(card, ","), card);
				return -EINVAL;
			}
		}
	}
	return 0;
}
