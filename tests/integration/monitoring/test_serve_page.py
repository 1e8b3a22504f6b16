#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The live page of `coronet serve` in a browser: it shows faults as they happen, keeps names as
text, and loads nothing from elsewhere. Screenshots go to the folder `screenshots` of the build."""

import os

import harness  # noqa: F401
import layerrun
import served
import vsrun
from certified import Certified
from chain import Chain
from checks import expect
from chromium import Page
from clusterconf import Knet
from served import Server
from service_load import Load

NAME = "<img src=x onerror=alert(1)>"


def screenshots(args, page, name):
    """Light, dark, and on a phone, where the page must not be wider than the screen."""
    path = os.path.join(args.build, "screenshots", name)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    page.screenshot(f"{path}-phone.png", width=390)
    expect(page.evaluate("document.documentElement.scrollWidth") <= 390, f"{name}: too wide")
    clipped = page.evaluate("""[...document.querySelectorAll("#findings, #matrix th, #replicas")]
        .filter((e) => e.scrollHeight > e.clientHeight + 1 || e.scrollWidth > e.clientWidth + 1)
        .map((e) => e.textContent)""")
    expect(not clipped, f"{name}: clipped on a phone: {clipped}")
    page.screenshot(f"{path}-dark.png", scheme="dark")
    page.screenshot(f"{path}.png")


def fill_charts(args, server, points):
    """The long form waits for so many points of the timeline, which gains one a second."""
    if args.full:
        vsrun.wait_for(lambda: len(server.json("/timeline.json")["points"]) > points, 120,
                       "the timeline does not grow")


def check_events(page, server):
    """No script has failed or been blocked, no dialog has opened, no other host was asked."""
    for event in page.events:
        method, params = event.get("method"), event.get("params")
        expect(method not in ("Runtime.exceptionThrown", "Page.javascriptDialogOpening"), event)
        if method == "Log.entryAdded":
            expect(params["entry"]["source"] == "network", event)  # status 503 without a daemon
        if method == "Network.requestWillBeSent":
            expect(params["request"]["url"].startswith(server.url), event)


def faults(args):
    with served.cluster(args, 5) as run, Server(args.build, run.cluster.nodes[1].run_dir) as server:
        run.up()
        for node in (1, 2, 3):
            run.client(node, "--rate", 1000 // node)
        with Page(server.url) as page:
            page.wait_text("#figures", "5of 5")
            page.wait_text("#latency .line", "")
            fill_charts(args, server, 25)
            screenshots(args, page, "healthy")
            run.cluster.kill(5)
            page.wait_text('#ring .absent[data-node="5"]', "died")
            page.wait_text("#changes li", "node5 failed")
            run.cluster.cut(4, 2)
            page.wait_text('#matrix .broken[data-from="4"][data-to="2"]', "broken")
            page.wait_text("#findings", "Node 2 does not hear node 4")
            page.wait_text("#verdict", "Degraded")
            expect(len(page.texts("#matrix .broken[data-from]")) == 1, "other paths are broken")
            screenshots(args, page, "faults")
            run.cluster.kill(1)
            page.wait_text("#verdict", "Daemon unavailable")
            screenshots(args, page, "down")
            run.cluster.kill(2, 3, 4)
            run.cluster.start(1)
            page.wait_text("#verdict", "No quorum")
            server.proc.terminate()
            page.wait_text("#verdict", "No connection")
            check_events(page, server)


def names(args):
    with served.cluster(args, 2) as run, Server(args.build, run.cluster.nodes[1].run_dir) as server:
        served.rename(run, 2, NAME.encode())
        run.up()
        served.start_slow_reader(run, 2)
        with Page(server.url) as page:
            page.wait_text("#findings", served.GROUP_SHOWN)
            for view in ("#ring", "#matrix", "#changes", "#nodes"):
                page.wait_text(view, NAME)
            expect(not page.texts("main script, main img"), "a name has become an element")
            screenshots(args, page, "names")
            check_events(page, server)


def similar_names(args):
    """Names that differ only at their end are whole; longer ones are still told apart."""
    similar = ["prod-ledger-01", "prod-ledger-02", "prod-ledger-03",
               "prod-ledger-frankfurt-rack7-04.example.org",
               "prod-ledger-frankfurt-rack7-05.example.org"]
    with served.cluster(args, 5) as run, Server(args.build, run.cluster.nodes[1].run_dir) as server:
        for node, name in enumerate(similar, 1):
            served.rename(run, node, name.encode())
        run.up()
        run.cluster.kill(4, 5)
        with Page(server.url) as page:
            page.wait_text("#findings", "next failure")
            screenshots(args, page, "similar-names")
            for labels in ("#ring g > text:last-child", "#matrix thead th", "#matrix tbody th"):
                shown = page.texts(labels)
                expect(shown[:3] == similar[:3] and "04" in shown[3] and "05" in shown[4], shown)
            page.wait_text("header", "netns")
            expect("netns" in page.evaluate("document.title"), "the title lacks the cluster's name")
            check_events(page, server)


def links(args):
    with served.cluster(args, transport=Knet(links=2)) as run:
        run.up()
        with Server(args.build, run.cluster.nodes[1].run_dir) as server, Page(server.url) as page:
            page.wait_text('#nodes [data-node="2"] .good[title="link 1"]', "standby")
            run.cluster.silence(2, 0)
            page.wait_text('#nodes [data-node="2"] .bad[title="link 0"]', "down")
            screenshots(args, page, "links")
            check_events(page, server)


def replicas(args):
    reports = {("orders", 1): "4 1 1 3 18204417 0 0", ("orders", 2): "4 1 2 3 18161002 43415 0",
               ("orders", 3): "2 0 3 3 9120000 0 0 It loads a snapshot from the replica on node 1.",
               (NAME, 1): "4 1 0 2 5120 0 0", (NAME, 2): "4 1 0 2 5120 0 0"}
    with served.cluster(args) as run, Server(args.build, run.cluster.nodes[1].run_dir) as server:
        run.up()
        with Page(server.url) as page:
            page.wait_text("#figures", "3of 3")
            expect(page.evaluate("document.getElementById('replica-card').hidden"), "an empty card")
            members = {key: layerrun.member(args.build, run.cluster, key[1], key[0])
                       for key in reports}
            for key, member in members.items():
                member.ask(f"report {reports[key]}")
            page.wait_text('#replicas [data-node="3"]', "loading300 MB so far")
            page.wait_text('#replicas [data-node="2"] .lagging', "43.4k")
            page.wait_text("#replicas .group", f"{NAME}in memory2 of 2 copies")
            page.wait_text("#findings", "no copy to spare")
            members["orders", 1].ask("sessions 12")
            page.wait_text("#replicas", "sessions: 12, timers: 0")
            page.wait_text("#replicas", "clients: 12")
            screenshots(args, page, "replicas")
            members["orders", 2].kill()
            page.wait_text("#replicas .group .bad", "refuses writes")
            check_events(page, server)


def service(args):
    """The ring is all but idle beside a busy service, so the page must show the commits."""
    with Chain(args, rate=0, options={"apply_us": 30}) as g, \
            Server(args.build, g.cluster.nodes[1].run_dir) as server:
        g.start()
        g.whole()
        load = Load(g, count=10 ** 9, open=4)
        named = layerrun.member(args.build, g.cluster, 1, NAME)
        named.ask("report 4 1 1 3 5120 0 0")
        with Page(server.url) as page:
            page.wait_text("#figures", "Committed")
            for chart in ("#commits", "#commit-time", "#sync-apply"):
                page.wait_text(f"{chart} .line", "")
            vsrun.wait_for(lambda: any(point["commits"] > 20 for point in
                                       server.json("/timeline.json")["groups"][0]["points"]), 90,
                           "the requests are not counted as commits")
            g.kill(3)
            page.wait_text("#replicas .group", " leave")
            g.start(3)
            named.kill()
            page.wait_text("#replicas .group", f"{NAME}durableabsent")
            expect(not page.texts("main script, main img"), "a name has become an element")
            g.admin(1, "retire", NAME)
            page.wait_text("#verdict", "Healthy")
            fill_charts(args, server, 40)
            screenshots(args, page, "service")
            load.kill()
            g.kill(*g.nodes)
            page.wait_text("#verdict", "Group absent")
            page.wait_text("#commits .legend", "committed0")
            screenshots(args, page, "absent")
            check_events(page, server)


def degraded(args):
    """A service goes on without a dead node and beside a broken path. The long form's screenshot
    is the manual's live-page.png."""
    with Chain(args, nodes=5, rate=0, totem={"token": 3000}, extra=served.VOTEQUORUM) as g, \
            Server(args.build, g.cluster.nodes[1].run_dir) as server:
        g.start()
        g.whole()
        load = Load(g, count=10 ** 9, open=4)
        with Page(server.url) as page:
            page.wait_text("#replicas .group", "5 of 5 copies")
            fill_charts(args, server, 45)
            g.kill(5)
            g.cluster.kill(5)
            page.wait_text("#replicas .group", "4 of 5 copies")
            g.cluster.cut(4, 2)
            page.wait_text('#matrix .broken[data-from="4"][data-to="2"]', "broken")
            page.wait_text("#replicas .group", "3 of 5 copies")
            page.wait_text("#verdict", "Degraded")
            screenshots(args, page, "degraded")
            load.kill()
            check_events(page, server)


def refusals(args):
    """A stranger chooses the name in its certificate."""
    with Certified(args) as g, Server(args.build, g.cluster.nodes[1].run_dir) as server:
        g.begin()
        g.refuses("access file", **g.files(g.issue(f"</td>{NAME}&amp;")))
        g.refuses("has expired", **g.files(g.issue("<script>" + "x" * 56, days=(-2, -1))))
        with Page(server.url) as page:
            page.wait_text("#replicas .refusals", f'"</td>{NAME}&amp;": the certificate')
            page.wait_text("#replicas .refusals", '"<script>xx')
            expect(not page.texts("main script, main img"), "a name has become an element")
            screenshots(args, page, "refusals")
            check_events(page, server)


def size(nodes):
    def part(args):
        with served.cluster(args, nodes) as run:
            run.up(timeout=180)
            with Server(args.build, run.cluster.nodes[1].run_dir) as server, \
                    Page(server.url) as page:
                page.wait_text("#figures", f"{nodes}of {nodes}")
                paths = nodes * (nodes - 1)
                vsrun.wait_for(lambda: len(page.texts("#matrix [data-from]")) == paths, 90,
                               "the matrix is not complete")
                screenshots(args, page, f"{nodes}-nodes")
                check_events(page, server)
    return f"{nodes} nodes", part


def folded(args):
    """Three of 128 configured nodes run, which folds every view as 128 running ones would."""
    with served.cluster(args, 128) as run:
        run.cluster.start(1, 2, 3)
        run.cluster.wait_ring([1, 2, 3])
        with Server(args.build, run.cluster.nodes[1].run_dir) as server, Page(server.url) as page:
            page.wait_text("#findings", "123 more nodes went unheard")
            page.wait_text("#nodes .folded", "113 more nodes with a fault")
            run.cluster.cut(3, 2)
            page.wait_text('#matrix .broken[data-from="3"][data-to="2"]', "broken")
            expect(len(page.texts("#matrix tbody tr")) == 3, "the matrix is not folded")
            screenshots(args, page, "folded")
            page.evaluate("document.getElementById('show-all').click()")
            page.wait_text('#nodes [data-node="128"]', "never heard")
            check_events(page, server)


if __name__ == "__main__":
    os.umask(0o022)
    vsrun.parts(vsrun.arguments(__doc__),
                [("faults", faults), ("names", names), ("similar", similar_names),
                 ("links", links), ("replicas", replicas), ("service", service), ("folded", folded),
                 ("degraded", degraded), ("refusals", refusals), size(1), size(12), size(32)])
