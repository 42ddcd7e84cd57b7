// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdkcatalog;

import dev.fanout.Appended;
import dev.fanout.ProgressBar;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Rebuilds.Option;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The index is made again from the history, in a copy beside the one that serves. Meanwhile the application goes on to change
 * assets and to search, and must not notice; then the new copy takes over.
 */
final class NewIndex {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration PACE = Duration.ofMillis(500);
    private static final List<String> WORDS = List.of("Exception");

    private final Node node;
    private final Checks checks;
    private final Report report;
    private final Map<String, Appended> latest = new HashMap<>();
    private long changes;
    private long searches;
    private long complete;

    NewIndex(Node node, Checks checks, Report report) {
        this.node = node;
        this.checks = checks;
        this.report = report;
    }

    /** Rebuilds the index while assets change. */
    void run(List<String> ids) throws Exception {
        long named = checks.named(WORDS, "");
        Rebuilds<Connection> rebuilds = node.fanout().rebuilds();
        ProgressBar bar = ProgressBar.on(report.out());
        Rebuild rebuild = rebuilds.start(Node.SEARCH, Option.BESIDE);
        while (!rebuild.state().isOver()) {
            change(ids);
            search(named);
            rebuild = rebuilds.await(Node.SEARCH, PACE, bar).orElseThrow();
            if (rebuild.elapsed().compareTo(LIMIT) > 0) {
                throw new IllegalStateException("not within " + LIMIT + ": " + rebuild);
            }
        }
        node.awaitApplied(Node.SEARCH, latest.values());
        node.awaitApplied(Node.PACKAGES, latest.values());
        report.say("%,d changes and %,d searches meanwhile; the new copy serves", changes, searches);
        report.claim("searches that found all " + named + " assets with such names", searches, complete);
        report.claim(
                "documents that the old copy had, and the new one lacks or has otherwise", 0L, checks.lostDocuments());
        report.claim(
                "assets changed meanwhile that it has as they are",
                (long) latest.size(),
                checks.documents(latest.values()));
        checks.storesAgree();
    }

    private void change(List<String> ids) throws SQLException {
        List<Appended> all = node.assets().changeAll(ids, asset -> asset.resized(asset.size() + 1));
        all.forEach(one -> latest.put(one.entity().id(), one));
        changes += all.size();
    }

    private void search(long named) throws IOException {
        searches++;
        if (node.index().search(AssetDocument.query(WORDS, ""), 1).total() == named) {
            complete++;
        }
    }
}
