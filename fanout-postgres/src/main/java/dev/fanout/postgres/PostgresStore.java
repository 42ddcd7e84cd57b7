// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import dev.fanout.postgres.internal.append.PostgresAppends;
import dev.fanout.postgres.internal.cluster.PostgresDistances;
import dev.fanout.postgres.internal.cluster.PostgresLeases;
import dev.fanout.postgres.internal.cursor.PostgresCursors;
import dev.fanout.postgres.internal.cursor.PostgresParked;
import dev.fanout.postgres.internal.jdbc.DirectConnections;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.log.PostgresLog;
import dev.fanout.postgres.internal.log.PostgresOutbox;
import dev.fanout.postgres.internal.log.PostgresRetention;
import dev.fanout.postgres.internal.log.PostgresTenants;
import dev.fanout.postgres.internal.log.TenantNotifyDebouncer;
import dev.fanout.postgres.internal.notify.PostgresWakes;
import dev.fanout.postgres.internal.queue.PostgresClaims;
import dev.fanout.postgres.internal.queue.PostgresQueues;
import dev.fanout.postgres.internal.rebuild.PostgresHistory;
import dev.fanout.postgres.internal.schema.DdlScript;
import dev.fanout.postgres.internal.schema.StoreOpener;
import dev.fanout.postgres.internal.topology.PostgresAttachments;
import dev.fanout.spi.Appends;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.Claims;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Distances;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Log;
import dev.fanout.spi.Outbox;
import dev.fanout.spi.Parked;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Queues;
import dev.fanout.spi.Retention;
import dev.fanout.spi.Store;
import dev.fanout.spi.Tenants;
import dev.fanout.spi.Wakes;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The store on PostgreSQL 15 or later. Made by {@link #of} on the application's own pool, or by {@link #connect} with a
 * small one of its own; what differs from the defaults is said by {@link Builder}. It serves one engine. Safe for use by
 * many threads.
 *
 * <p>Everything is in a schema of its own, {@code fanout} unless named otherwise, so that several services can share a
 * database. The application's {@code search_path}, its Flyway configuration and its tables are never touched.
 *
 * <p>Nothing is connected to before {@link #open}.
 */
public final class PostgresStore implements Store<Connection> {

    /** What has been interrupted, or is about to end, gets so long. The engine has waited for the rest before. */
    private static final Duration STOP = Duration.ofMillis(500);

    /** For the store's own pool. What its URL says comes before. */
    private static final Duration LOGIN = Duration.ofSeconds(5);

    /** Leaves the application's own statements, in a transaction that it asks of fanout, their time. */
    private static final Duration SOCKET = Duration.ofMinutes(1);

    private final SystemPlatform platform = SystemPlatform.create("worker");
    private final @Nullable HikariDataSource ownPool;
    private final StoreOpener storeOpener;
    private final PostgresAppends appends;
    private final TenantNotifyDebouncer untold;
    private final PostgresOutbox outbox;
    private final PostgresLog log;
    private final PostgresTenants tenants;
    private final PostgresCursors cursors;
    private final PostgresParked parked;
    private final PostgresAttachments attachments;
    private final PostgresQueues queues;
    private final PostgresClaims claims;
    private final PostgresRetention retention;
    private final PostgresDistances distances;
    private final PostgresHistory history;
    private final PostgresLeases leases;
    private final PostgresWakes wakes;
    private final AtomicBoolean taken = new AtomicBoolean();
    private final @Nullable DeliveryInterceptor interceptor;
    private volatile List<String> transactionalProjections = List.of();

    private PostgresStore(Builder settings) {
        StoreContext storeContext =
                new StoreContext(settings.schema, settings.pool, DirectConnections.of(settings.pool, settings.direct));
        this.ownPool = settings.ownPool;
        this.interceptor = settings.interceptor;
        this.storeOpener = new StoreOpener(storeContext, settings.mode);
        this.appends = new PostgresAppends(storeContext);
        this.untold = new TenantNotifyDebouncer(storeContext, platform);
        this.outbox = new PostgresOutbox(storeContext, untold);
        this.log = new PostgresLog(storeContext);
        this.tenants = new PostgresTenants(storeContext);
        this.cursors = new PostgresCursors(storeContext, settings.deliveries(), interceptor);
        this.parked = new PostgresParked(storeContext);
        this.attachments = new PostgresAttachments(storeContext);
        this.queues = new PostgresQueues(storeContext);
        this.claims = new PostgresClaims(storeContext);
        this.retention = new PostgresRetention(storeContext);
        this.distances = new PostgresDistances(storeContext);
        this.history = new PostgresHistory(storeContext);
        this.leases = new PostgresLeases(storeContext);
        this.wakes = new PostgresWakes(storeContext);
    }

    /**
     * Makes a store on the application's own pool, with the defaults.
     *
     * @param dataSource any data source, of any pool size and autocommit default; it stays the application's to close
     * @return the store
     */
    public static PostgresStore of(DataSource dataSource) {
        return builder(dataSource).build();
    }

    /**
     * Makes a store with a small pool of its own, closed with the store. Its connections have a {@code connectTimeout} and a
     * {@code loginTimeout} of five seconds and a {@code socketTimeout} of one minute, unless the URL says otherwise.
     *
     * @param url a JDBC URL of PostgreSQL; where it names several hosts, with {@code targetServerType=primary}
     * @param user whom to connect as
     * @param password the password
     * @return the store
     */
    public static PostgresStore connect(String url, String user, String password) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(Objects.requireNonNull(url, "url"));
        pool.setUsername(user);
        pool.setPassword(password);
        return new Builder(sized(pool), pool).build();
    }

    private static HikariDataSource sized(HikariDataSource pool) {
        // Do not widen to HikariConfig: the bytecode verifier would load HikariCP, which may be absent.
        pool.setPoolName("fanout");
        pool.setMaximumPoolSize(4);
        pool.setMinimumIdle(1);
        pool.setConnectionTimeout(LOGIN.toMillis());
        // The driver silently ignores a property whose value is not a String.
        pool.addDataSourceProperty("connectTimeout", String.valueOf(LOGIN.toSeconds()));
        pool.addDataSourceProperty("loginTimeout", String.valueOf(LOGIN.toSeconds()));
        pool.addDataSourceProperty("socketTimeout", String.valueOf(SOCKET.toSeconds()));
        // the database may be down now: the engine waits for it, not the application's start
        pool.setInitializationFailTimeout(-1);
        // MUST be said: HikariCP asks its first connection, once, and a pool whose question got no answer gives out
        // none ever
        pool.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
        return pool;
    }

    /**
     * Begins a store on the application's own pool that differs from the defaults.
     *
     * @param dataSource any data source; it stays the application's to close
     * @return the builder
     */
    public static Builder builder(DataSource dataSource) {
        return new Builder(Objects.requireNonNull(dataSource, "dataSource"), null);
    }

    /**
     * Returns what a DBA runs where the library may not: schema, history, and a role each for processes that append and
     * for those that also run relay and projections.
     *
     * <p>The roles are named {@code <schema>_reader}, {@code <schema>_appender} and {@code <schema>_runner}. Roles belong to
     * the whole cluster, so two databases that run this script share them, and their members have access to both. The script
     * warns in that case. Prefer {@link #script(String, String)}, with one prefix for each database.
     *
     * @param schema the schema's name
     * @return SQL for psql, to be run in one transaction
     * @throws IllegalArgumentException if the name is not a plain lower-case name
     */
    public static String script(String schema) {
        return new DdlScript(new SchemaName(Objects.requireNonNull(schema, "schema"))).text();
    }

    /**
     * Returns the install script with roles named {@code <rolePrefix>_reader}, {@code <rolePrefix>_appender} and
     * {@code <rolePrefix>_runner}. Give each database of a cluster its own prefix. If another database already uses the
     * roles, the script warns and shares them, so their members have access to both databases.
     *
     * @param schema the schema's name
     * @param rolePrefix 1 to 54 lower-case letters, digits or '_', such as the database's name
     * @return SQL for psql, to be run in one transaction
     * @throws IllegalArgumentException if the schema or the prefix is not a plain lower-case name
     */
    public static String script(String schema, String rolePrefix) {
        return new DdlScript(new SchemaName(Objects.requireNonNull(schema, "schema")))
                .text(Objects.requireNonNull(rolePrefix, "rolePrefix"));
    }

    /**
     * Returns the script that upgrades an existing schema to this release: the missing migrations, their history rows, and
     * privileges on new objects for the roles that use the schema. The script fails if the schema is at another version.
     *
     * @param schema the schema's name
     * @param fromVersion the schema's current version, as the refusal at start reports it
     * @return SQL for psql, to be run in one transaction by the schema's owner or a superuser
     * @throws IllegalArgumentException if the name is not a plain lower-case name, or this release has no such version
     */
    public static String upgradeScript(String schema, int fromVersion) {
        return new DdlScript(new SchemaName(Objects.requireNonNull(schema, "schema"))).upgrade(fromVersion);
    }

    @Override
    public Platform platform() {
        return platform;
    }

    @Override
    public void take() {
        if (taken.getAndSet(true)) {
            throw new StartRefusedException(
                    "the store already serves an engine, or did, or is closed: make one store for each engine");
        }
    }

    @Override
    public Layout open(Declaration declaration) {
        transactionalProjections = declaration.children().stream()
                .filter(child -> child.kind().equalsIgnoreCase(ChildSpec.Kind.TRANSACTIONAL.name()))
                .map(Declaration.Child::name)
                .toList();
        return storeOpener.open(declaration);
    }

    @Override
    public void checkMayRun() {
        if (interceptor != null && !transactionalProjections.isEmpty()) {
            interceptor.check(transactionalProjections);
        }
        storeOpener.checkMayRun();
    }

    @Override
    public void resetProjection(Appends.Work<Connection, ?> reset) throws Exception {
        cursors.reset(reset);
    }

    @Override
    public Appends<Connection> appends() {
        return appends;
    }

    @Override
    public Outbox outbox() {
        return outbox;
    }

    @Override
    public Log log() {
        return log;
    }

    @Override
    public Tenants tenants() {
        return tenants;
    }

    @Override
    public Cursors<Connection> cursors() {
        return cursors;
    }

    @Override
    public Parked parked() {
        return parked;
    }

    @Override
    public Attachments attachments() {
        return attachments;
    }

    @Override
    public Retention retention() {
        return retention;
    }

    @Override
    public Distances distances() {
        return distances;
    }

    @Override
    public Queues queues() {
        return queues;
    }

    @Override
    public Claims claims() {
        return claims;
    }

    @Override
    public History history() {
        return history;
    }

    @Override
    public Leases leases() {
        return leases;
    }

    @Override
    public Wakes wakes() {
        return wakes;
    }

    @Override
    public void close() {
        taken.set(true);
        wakes.stop();
        platform.shutdown(STOP);
        if (untold.any()) {
            briefly(untold::tell, "fanout-last-notifications");
        }
        leases.close();
        claims.close();
        if (ownPool != null) {
            briefly(ownPool::close, "fanout-pool-closer");
        }
    }

    /** For what may wait for a silent database: it ends by itself, and nobody waits with it. */
    private static void briefly(Runnable action, String name) {
        Thread closer = new Thread(action, name);
        closer.setDaemon(true);
        closer.start();
        try {
            closer.join(STOP.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** What a store differs in from the defaults. Not for use by several threads. */
    public static final class Builder {

        /** Of a pool that can't be asked: half of the smallest default among the usual ones. */
        private static final int UNSEEN = 4;

        private final DataSource pool;
        private final @Nullable HikariDataSource ownPool;
        private SchemaName schema = new SchemaName("fanout");
        private MigrationMode mode = MigrationMode.MIGRATE;
        private @Nullable DataSource direct;
        private @Nullable Integer deliveries;
        private @Nullable DeliveryInterceptor interceptor;

        private Builder(DataSource pool, @Nullable HikariDataSource ownPool) {
            this.pool = pool;
            this.ownPool = ownPool;
        }

        /**
         * Names the schema.
         *
         * @param name 1 to 63 lower-case letters, digits or '_'; default {@code fanout}
         * @return this
         * @throws IllegalArgumentException if the name is not a plain lower-case name, or PostgreSQL's own
         */
        public Builder schema(String name) {
            this.schema = new SchemaName(Objects.requireNonNull(name, "name"));
            return this;
        }

        /**
         * Says what to do about the schema when the store is opened.
         *
         * @param value the mode; default {@link MigrationMode#MIGRATE}
         * @return this
         */
        public Builder migration(MigrationMode value) {
            this.mode = Objects.requireNonNull(value, "value");
            return this;
        }

        /**
         * Gives a source of connections beside the pool: for listening, heartbeats, queue lease renewal and migration. It is
         * needed if the application's pool is not HikariCP, whose settings are copied, or connects through a transaction pooler
         * such as PgBouncer. Without it such a store only polls. A login that
         * is not answered is given up after five seconds; for a data source other than {@code PGSimpleDataSource}, set its
         * {@code socketTimeout}, so that the attempt that was given up ends, too.
         *
         * @param dataSource no pool: each connection is a new one. Straight to the server, past any transaction pooler
         * @return this
         */
        public Builder direct(DataSource dataSource) {
            this.direct = Objects.requireNonNull(dataSource, "dataSource");
            return this;
        }

        /**
         * Says how many connections of the pool may be lent to transactional projections at a time, each for as long as a slab
         * takes. What else the engine does needs the others for a moment at a time: without any left, relay and children would wait
         * for user code. Deliveries beyond this wait their turn without a connection.
         *
         * @param atOnce at least 1; default half of a HikariCP pool's {@code maximumPoolSize}, and at least 1; 4 of any other pool,
         *     whose size can't be asked
         * @return this
         * @throws IllegalArgumentException if it is less than 1
         */
        public Builder transactionalDeliveries(int atOnce) {
            if (atOnce < 1) {
                throw new IllegalArgumentException("transactionalDeliveries must be at least 1, not " + atOnce);
            }
            this.deliveries = atOnce;
            return this;
        }

        /**
         * Sets the interceptor that wraps the transactions of transactional projections. The Spring Boot starter sets one.
         *
         * @param value the interceptor, which replaces an earlier one; by default there is none
         * @return this
         */
        public Builder deliveryInterceptor(DeliveryInterceptor value) {
            this.interceptor = Objects.requireNonNull(value, "value");
            return this;
        }

        private int deliveries() {
            Integer said = deliveries;
            if (said != null) {
                return said;
            }
            OptionalInt size = DirectConnections.sizeOf(pool);
            return size.isPresent() ? Math.max(1, size.getAsInt() / 2) : UNSEEN;
        }

        /**
         * Makes the store. Connects to nothing yet.
         *
         * @return the store
         */
        public PostgresStore build() {
            return new PostgresStore(this);
        }
    }
}
