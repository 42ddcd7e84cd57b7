// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import dev.fanout.Children;
import dev.fanout.Fanout;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * One seed: every operation in random order, each among writes and followed by the {@link Oracle}. The seed fixes the
 * operations and the writers' statements, but not the timing of threads.
 */
final class Scenario implements AutoCloseable {

    private enum Operation {
        IMPORT,
        MIGRATE,
        BREAK_AND_REPAIR,
        CHANGE_QUERY,
        RESTRICT_ROLE,
        HOLD_SNAPSHOT,
        RESTORE,
        KILL
    }

    private static final int EXTRA_MIGRATIONS = 2;

    private final ShopDatabase database;
    private final History history;
    private final Random random;
    private final boolean shortForm;
    private final Traffic traffic;
    private final Cluster cluster;
    private final Oracle oracle;
    private final Oracle.Remedy installTriggers;
    private final List<String> migrations = new ArrayList<>(Migrations.ALL);

    Scenario(ShopDatabase database, long seed, History history) {
        this.database = database;
        this.history = history;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.shortForm = seed % 4 >= 2;
        this.traffic = new Traffic(database, random);
        this.cluster = new Cluster(database, seed % 2 == 0 ? Address.OWNER : Address.NODE, history);
        this.oracle = new Oracle(database, cluster, history);
        this.installTriggers =
                new Oracle.Remedy("^document_trigger", () -> database.installTriggers(cluster.release()));
    }

    void run() throws Exception {
        history.add("START as " + cluster.role + " on PostgreSQL "
                + database.admin.connection().getMetaData().getDatabaseProductVersion());
        SearchIndex.create(database);
        traffic.writeDuring(() -> cluster.deploy(new Release(Release.Variant.ORIGINAL, "name", shortForm)));
        writeAndCheck();
        List<Operation> operations = new ArrayList<>(List.of(Operation.values()));
        operations.addAll(Collections.nCopies(EXTRA_MIGRATIONS, Operation.MIGRATE));
        Collections.shuffle(operations, random);
        for (Operation operation : operations) {
            history.add(operation.name());
            switch (operation) {
                case IMPORT -> importProducts();
                case MIGRATE -> migrate();
                case BREAK_AND_REPAIR -> runOneOf(this::renameColumn, this::disableTriggers, this::breakOneDocument);
                case CHANGE_QUERY ->
                    runOneOf(this::rollOut, this::rollBack, this::withdrawCanary, this::deployWrongQuery);
                case RESTRICT_ROLE -> runOneOf(this::addPolicy, this::revokeSelect);
                case HOLD_SNAPSHOT -> holdSnapshot();
                case RESTORE -> restore();
                case KILL -> kill();
            }
        }
        history.add("END");
        writeAndCheck();
    }

    private void writeAndCheck(Oracle.Remedy... remedies) throws Exception {
        traffic.write();
        oracle.check(remedies);
    }

    private void importProducts() throws Exception {
        traffic.importProducts();
        writeAndCheck();
    }

    private void migrate() throws Exception {
        String migration = migrations.remove(random.nextInt(migrations.size()));
        traffic.writeDuring(() -> database.migrate(migration));
        writeAndCheck(installTriggers);
    }

    private void renameColumn() throws Exception {
        database.migrate("alter table product rename name to title");
        traffic.nameColumn = "title";
        traffic.write();
        oracle.awaitError("^document_definition");
        if (random.nextBoolean()) {
            traffic.writeDuring(
                    () -> cluster.deploy(new Release(cluster.release().variant(), "title", shortForm)));
        } else {
            database.migrate("alter table product rename title to name");
            traffic.nameColumn = "name";
        }
        writeAndCheck(installTriggers);
    }

    private void disableTriggers() throws Exception {
        String table = pick(List.of("product", "brand", "review_current"));
        breakAndRepair(
                "alter table " + table + " disable trigger user",
                "^document_trigger",
                "alter table " + table + " enable trigger user");
    }

    /** Makes the document of product 11 larger than an event may be. */
    private void breakOneDocument() throws Exception {
        breakAndRepair(
                "update product set name = repeat('x', 1100000) where id = 11",
                "^document_failed",
                "update product set name = 'short' where id = 11");
    }

    private void addPolicy() throws Exception {
        String table = pick(List.of("product", "brand", "review"));
        breakAndRepair(
                """
                alter table %1$s enable row level security, force row level security;
                create policy writers on %1$s to shop_writer using (true);
                create policy tenants on %1$s using (current_setting('app.org', true) = 'acme')
                """.formatted(table), "(?i)row.level security", "alter table " + table + " disable row level security");
    }

    private void revokeSelect() throws Exception {
        String table = pick(List.of("product", "brand", "rating"));
        breakAndRepair(
                "revoke select on " + table + " from " + cluster.role,
                "permission denied|42501",
                "grant select on " + table + " to " + cluster.role);
    }

    private void breakAndRepair(String fault, String error, String repair) throws Exception {
        traffic.writeDuring(() -> database.migrate(fault));
        traffic.write();
        oracle.awaitError(error);
        traffic.writeDuring(() -> database.migrate(repair));
        writeAndCheck(installTriggers);
    }

    private Release startCanary() throws Exception {
        Release next = cluster.release()
                .with(pick(List.of(
                        Release.Variant.ONE_MORE_COLUMN,
                        Release.Variant.ONE_TABLE_LESS,
                        Release.Variant.LOOKUP_IN_UPPER_CASE)));
        traffic.writeDuring(() -> cluster.startCanary(next));
        traffic.write();
        return next;
    }

    private void rollOut() throws Exception {
        Release next = startCanary();
        traffic.writeDuring(() -> cluster.restartFirst(next));
        writeAndCheck();
    }

    /** A rollback starts the previous code, but does not undo the migration that replaced the triggers. */
    private void rollBack() throws Exception {
        Release previous = cluster.release();
        Release next = startCanary();
        traffic.writeDuring(() -> cluster.restartFirst(next));
        traffic.writeDuring(() -> cluster.restartSecond(previous));
        traffic.writeDuring(() -> cluster.restartFirst(previous));
        writeAndCheck(installTriggers);
    }

    private void withdrawCanary() throws Exception {
        startCanary();
        traffic.writeDuring(() -> cluster.restartSecond(cluster.release()));
        writeAndCheck(installTriggers);
    }

    /** No writer runs under the wrong query, because a change to a product would delete its document. */
    private void deployWrongQuery() throws Exception {
        Release previous = cluster.release();
        cluster.deploy(previous.with(Release.Variant.WRONG_FILTER));
        oracle.awaitError("^document_deletions");
        database.migrate(Migrations.RELOAD_STOCK);
        oracle.awaitError("^document_deletions");
        if (random.nextBoolean()) {
            history.add("  confirm the deletions");
            oracle.check(new Oracle.Remedy("^document_deletions", cluster.first().documents::confirmDeletions));
        }
        cluster.deploy(previous);
        writeAndCheck(installTriggers);
    }

    /** The open transaction has also fired each table's trigger, and commits after later changes were delivered. */
    private void holdSnapshot() throws Exception {
        try (Session report = new Session(database.address.as(Address.WRITER))) {
            report.execute("""
                    begin isolation level repeatable read;
                    update product set price = price + 1 where id = 3;
                    update brand set name = 'held' where id = 7;
                    update stock set amount = amount + 1 where id = 75;
                    update review set product_id = 0 where id = 79
                    """);
            writeAndCheck();
            writeAndCheck();
            report.execute("update product set price = price + 1 where id = 71; commit");
        }
        oracle.check();
    }

    /** The backup holds unresolved changes, and the store gets documents that the restore takes back. */
    private void restore() throws Exception {
        Backup backup = new Backup(database);
        if (random.nextBoolean() && backup.canDump()) {
            history.add("  dump");
            traffic.writeDuring(backup::dump);
        } else {
            history.add("  copy as a template");
            traffic.write();
            traffic.disconnect();
            backup.copyAsTemplate();
            cluster.first().reconnect();
        }
        writeAndCheck();
        history.add("  restore under the running nodes");
        traffic.disconnect();
        backup.restore();
        cluster.first().reconnect();
        Fanout<Connection> fanout = cluster.first().fanout;
        Oracle.await("the request for a rebuild")
                .until(() -> markedChildren(fanout).contains(SearchIndex.CHILD));
        traffic.write();
        for (String child : markedChildren(fanout)) {
            history.add("  rebuild " + child);
            fanout.rebuilds().start(child);
            Oracle.await("the rebuild")
                    .until(() -> fanout.rebuilds()
                            .latest(child)
                            .orElseThrow()
                            .state()
                            .isOver());
        }
        writeAndCheck();
    }

    private static List<String> markedChildren(Fanout<Connection> fanout) {
        return fanout.children().list().stream()
                .filter(Children.Child::needsRebuild)
                .map(Children.Child::name)
                .toList();
    }

    /** Suspends the node first, so that the writers meet whatever locks it held at that moment. */
    private void kill() throws Exception {
        traffic.write();
        traffic.writeDuring(cluster::suspendSecond);
        traffic.write();
        traffic.writeDuring(cluster::killSecond);
        oracle.check();
    }

    private void runOneOf(Step... steps) throws Exception {
        pick(List.of(steps)).run();
    }

    private <E> E pick(List<E> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public void close() throws SQLException {
        traffic.close();
        cluster.close();
        database.close();
    }
}
