// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.arjuna.ats.arjuna.common.ObjectStoreEnvironmentBean;
import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.internal.arjuna.utils.UuidProcessId;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import com.arjuna.common.internal.util.propertyservice.BeanPopulator;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.doctor.DiskReport;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.api.security.NamePrincipal;
import io.agroal.narayana.NarayanaTransactionIntegration;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Calls fanout inside JTA transactions, with the pool and the transaction manager of Quarkus. */
@FanoutTest
@Tag("long")
class JtaTransactionTest {

    private static final Documents PRODUCTS =
            Documents.of("product").query("select id, to_jsonb(p) as document from product p");
    private static final ThreadLocal<DataSource> ROUTE = new ThreadLocal<>();

    private final TransactionManager manager = com.arjuna.ats.jta.TransactionManager.transactionManager();
    private final TestDatabase database;
    private AgroalDataSource pool;

    JtaTransactionTest(TestDatabase database) {
        this.database = database;
    }

    /** As in Quarkus, Narayana opens no socket. */
    @BeforeAll
    static void configureNarayana() throws Exception {
        arjPropertyManager.getCoreEnvironmentBean().setNodeIdentifier("test");
        arjPropertyManager.getCoreEnvironmentBean().setProcessImplementation(new UuidProcessId());
        arjPropertyManager.getCoordinatorEnvironmentBean().setTransactionStatusManagerEnable(false);
        arjPropertyManager.getCoordinatorEnvironmentBean().setDefaultTimeout(0);
        BeanPopulator.getDefaultInstance(ObjectStoreEnvironmentBean.class).setObjectStoreDir("target/narayana");
    }

    @BeforeEach
    void createTablesAndPool() throws SQLException {
        database.reset();
        database.execute("create table note (id text); create table product (id int primary key, name text);"
                + " insert into product values (1, 'lamp')");
        pool = pool("default");
    }

    @AfterEach
    void closePool() throws Exception {
        ROUTE.remove();
        if (manager.getTransaction() != null) {
            manager.rollback();
        }
        pool.close();
    }

    @ParameterizedTest(name = "statement first={0}, commit={1}")
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void only_calls_on_the_callers_connection_join_its_transaction(boolean statementFirst, boolean commit)
            throws Exception {
        manager.begin();
        if (statementFirst) {
            insertNote(pool);
        }
        // The direct data source of a Quarkus application may enlist its connections too.
        PostgresStore store = commit ? PostgresStore.builder(pool).direct(pool).build() : PostgresStore.of(pool);
        FanoutBuilder<Connection> builder =
                Engines.on(Storage.of(store), 1).settings(Engines.BRISK.leaseLength(PATIENCE));
        DocumentStream products = PRODUCTS.installTriggers().declare(builder);
        try (Fanout<Connection> fanout = builder.child(
                        "search", child -> child.of(Engines.STREAM).projection(new Diary()))
                .child("reviews", child -> child.of(Engines.STREAM).queue())
                .build()) {
            products.open(fanout);
            fanout.start();
            callEngine(fanout);
            products.refresh();
            assertThat(products.failures(1)).isEmpty();
            readProducts(pool);
            assertThat(DiskReport.read(pool, new SchemaName("fanout"), PATIENCE).tables())
                    .isNotEmpty();

            insertNote(pool);
            try (Connection tx = pool.getConnection()) {
                Engines.append(fanout, tx, "joined");
                fanout.schedule(tx, "reminder", Instant.now().plus(Duration.ofDays(1)), Engines.renamed("joined"));
                assertThat(fanout.history(EntityRef.of("asset", "joined")).events())
                        .isEmpty();
                assertThat(fanout.find(tx, "asset", "joined")).isPresent();
            }
            assertThat(manager.getStatus()).isEqualTo(Status.STATUS_ACTIVE);
            assertThat(notes()).isEmpty();
            end(commit);

            assertThat(notes()).hasSize(!commit ? 0 : statementFirst ? 2 : 1);
            assertThat(fanout.history(EntityRef.of("asset", "own")).events()).hasSize(1);
            assertThat(fanout.history(EntityRef.of("asset", "joined")).events()).hasSize(commit ? 1 : 0);
            assertThat(fanout.<Boolean>inTransaction(tx -> fanout.cancel(tx, "reminder")))
                    .isEqualTo(commit);
        }
    }

    @Test
    void failed_work_leaves_the_callers_transaction_active() throws Exception {
        try (Fanout<Connection> fanout = Engines.on(pool).build()) {
            manager.begin();
            assertThatThrownBy(() -> fanout.inTransaction(tx -> {
                        Engines.append(fanout, tx, "own");
                        insertNote(pool);
                        try (Statement statement = tx.createStatement()) {
                            assertThat(statement.getConnection()).isEqualTo(tx);
                            return statement.execute("select 1 / 0");
                        }
                    }))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("division by zero");

            assertThat(notes()).isEmpty();
            manager.commit();
            assertThat(notes()).hasSize(1);
            assertThat(database.column("select id from fanout.entity")).isEmpty();
        }
    }

    /** Narayana refuses a second data source without XA, so the last write shows that fanout enlisted nothing. */
    @Test
    void a_routing_data_source_keeps_its_route_and_is_not_enlisted() throws Exception {
        DataSource routing = new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() throws SQLException {
                return ROUTE.get() == null ? super.getConnection() : ROUTE.get().getConnection();
            }
        };
        try (AgroalDataSource tenant = pool("tenant");
                Fanout<Connection> fanout = Engines.on(routing).build()) {
            ROUTE.set(tenant);
            manager.begin();
            assertThat(fanout.<String>inTransaction(tx -> tx.getClientInfo("ApplicationName")))
                    .isEqualTo("tenant");
            insertNote(pool);
            manager.commit();
            assertThat(notes()).hasSize(1);
        }
    }

    @Test
    void calls_work_while_the_transaction_ends() throws Exception {
        try (Fanout<Connection> fanout = Engines.on(pool).build()) {
            for (boolean commit : List.of(true, false)) {
                manager.begin();
                insertNote(pool);
                manager.getTransaction().registerSynchronization(new Synchronization() {
                    @Override
                    public void beforeCompletion() {
                        Engines.append(fanout, "before");
                    }

                    @Override
                    public void afterCompletion(int status) {
                        Engines.append(fanout, "after " + commit);
                    }
                });
                end(commit);
            }

            manager.begin();
            insertNote(pool);
            manager.setRollbackOnly();
            Engines.append(fanout, "marked");
            // A timeout rolls back on another thread, which Agroal recognises by its name.
            var transaction = manager.getTransaction();
            FutureTask<Void> timeout = new FutureTask<>(() -> {
                transaction.rollback();
                return null;
            });
            new Thread(timeout, "Transaction Reaper Worker").start();
            timeout.get();
            Engines.append(fanout, "timed out");

            assertThat(manager.getStatus()).isEqualTo(Status.STATUS_ROLLEDBACK);
            assertThat(notes()).hasSize(1);
            assertThat(database.column("select id from fanout.entity"))
                    .containsExactlyInAnyOrder("before", "after true", "after false", "marked", "timed out");
        }
    }

    @Test
    void an_exhausted_pool_names_the_second_connection() throws Exception {
        var settings = pool.getConfiguration().connectionPoolConfiguration();
        settings.setMaxSize(1);
        manager.begin();
        insertNote(pool);
        settings.setAcquisitionTimeout(Duration.ofMillis(50));

        assertThatThrownBy(() -> PRODUCTS.triggerSql(pool)).hasMessageContaining("needs a second connection");

        manager.commit();
        assertThat(notes()).hasSize(1);
    }

    @ParameterizedTest(name = "JTA={0}")
    @ValueSource(booleans = {true, false})
    void reads_through_springs_proxy_leave_its_transaction_open(boolean jta) {
        DataSource aware = new TransactionAwareDataSourceProxy(pool);
        new TransactionTemplate(jta ? new JtaTransactionManager(manager) : new JdbcTransactionManager(pool))
                .executeWithoutResult(status -> {
                    readProducts(aware);
                    insertNote(aware);
                    readProducts(aware);
                    assertThat(notes()).isEmpty();
                });
        assertThat(notes()).hasSize(1);
    }

    @Test
    void trigger_sql_on_a_migrations_only_connection_keeps_its_transaction() throws Exception {
        try (Connection migration = database.connect()) {
            migration.setAutoCommit(false);
            DataSource single = new SingleConnectionDataSource(migration, true);
            insertNote(single);

            assertThat(PRODUCTS.triggerSql(single)).isEqualTo(PRODUCTS.triggerSql(pool));
            Documents invalid = Documents.of("product").query("select absent from product");
            assertThatThrownBy(() -> invalid.triggerSql(single)).hasMessageContaining("absent");

            assertThat(notes()).isEmpty();
            migration.commit();
        }
        assertThat(notes()).hasSize(1);
    }

    private static void callEngine(Fanout<Connection> fanout) throws Exception {
        Queue queue = fanout.queue("reviews");
        assertThat(queue.register(InstanceSpec.of("all"))).isTrue();
        Appended appended = fanout.inTransaction(tx -> fanout.append(tx, Engines.renamed("own")));
        assertThat(fanout.awaitApplied("search", appended, PATIENCE)).isEqualTo(Applied.APPLIED);
        var claimed = await().pollInSameThread()
                .atMost(PATIENCE)
                .until(() -> queue.claim(1, PATIENCE), all -> !all.isEmpty());
        var items = queue.extend(claimed, PATIENCE).done();
        assertThat(queue.acknowledge(items).done()).hasSize(1);
        fanout.report(new Problem("custom", "search", Severity.WARNING, "summary", "cause", "remedy"), PATIENCE);
        assertThat(fanout.status().problems()).extracting(Problem::kind).contains("custom");
        assertThat(fanout.inspect().topology().children()).isNotEmpty();
        assertThat(fanout.rebuilds().latest("search")).isEmpty();
        assertThat(fanout.audits().list()).isEmpty();
        Engines.append(fanout, "erased");
        assertThat(fanout.erase(EntityRef.of("asset", "erased"))).isTrue();
        assertThat(fanout.children().pause("search")).isTrue();
    }

    private static void readProducts(DataSource source) {
        try {
            assertThat(PRODUCTS.triggerSql(source)).contains("product");
            assertThat(PRODUCTS.auditSource(source).rows(null, 10).items()).hasSize(1);
            assertThat(AuditQuery.table(source, "product", "product")
                            .columns("name")
                            .source()
                            .rows(null, 10)
                            .items())
                    .hasSize(1);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private void end(boolean commit) throws Exception {
        if (commit) {
            manager.commit();
        } else {
            manager.rollback();
        }
    }

    private static void insertNote(DataSource source) {
        new JdbcTemplate(source).update("insert into note values ('a')");
    }

    private List<?> notes() {
        return database.column("select id from note");
    }

    private AgroalDataSource pool(String name) throws SQLException {
        var configuration = new AgroalDataSourceConfigurationSupplier();
        try (Connection sample = database.connect()) {
            configuration
                    .connectionPoolConfiguration()
                    .maxSize(20)
                    .transactionIntegration(new NarayanaTransactionIntegration(
                            manager, new TransactionSynchronizationRegistryImple(), null, false, null))
                    .connectionFactoryConfiguration()
                    .jdbcUrl(sample.getMetaData().getURL().replaceFirst("\\?.*", ""))
                    .principal(new NamePrincipal(sample.getMetaData().getUserName()))
                    .jdbcProperty("ApplicationName", name);
        }
        return AgroalDataSource.from(configuration);
    }
}
