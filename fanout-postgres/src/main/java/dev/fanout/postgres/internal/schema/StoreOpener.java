// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.internal.jdbc.BoundedConnector;
import dev.fanout.postgres.internal.jdbc.Privileges;
import dev.fanout.postgres.internal.jdbc.ServerInfo;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StandbyGuard;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.topology.LayoutRegistry;
import dev.fanout.postgres.internal.topology.SequenceRepair;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Layout;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens a store: the server is fit, the schema is of this release, the declaration agrees with what is stored. */
public final class StoreOpener {

    private static final Logger LOG = LoggerFactory.getLogger(StoreOpener.class);

    private static final Duration MEET = Duration.ofSeconds(10);

    private final BoundedConnector pool = new BoundedConnector("opening");
    private final StoreContext storeContext;
    private final Migrations migrations;
    private final SchemaChecks checks;
    private final LayoutRegistry layoutRegistry;
    /** Whether the engine waits for the database, since an attempt that failed. */
    private volatile boolean awaited;

    private volatile boolean told;

    /**
     * Makes the opening of a store.
     *
     * @param storeContext what the store's parts share
     * @param mode what to do about the schema
     */
    public StoreOpener(StoreContext storeContext, MigrationMode mode) {
        this.storeContext = storeContext;
        this.migrations = new Migrations(storeContext, mode);
        this.checks = new SchemaChecks(storeContext);
        this.layoutRegistry = new LayoutRegistry(storeContext.statements());
    }

    /**
     * Opens the store. Safe to race and to repeat.
     *
     * @param declaration what this process declares
     * @return what the store holds now
     */
    public Layout open(Declaration declaration) {
        storeContext.declare(declaration);
        try {
            return openAtOnce(declaration);
        } catch (StoreUnavailableException e) {
            awaited = true;
            throw e;
        }
    }

    private Layout openAtOnce(Declaration declaration) {
        meet();
        ServerInfo serverInfo = ServerInfo.read(storeContext).check();
        migrations.bringUp(serverInfo);
        checks.check(serverInfo);
        new SequenceRepair(storeContext).prepare(serverInfo);
        return register(serverInfo, declaration);
    }

    /**
     * Whether anybody is there is known soon, whatever the pool's patience: the application waits for this. A standby that is
     * met at once is a wrong address; one that answers where nobody did before may be about to be promoted.
     */
    private void meet() {
        try (Connection connection = pool.connect(storeContext.sessions()::borrow, MEET)) {
            StandbyGuard.refuse(connection);
        } catch (SQLException e) {
            if (SqlFailures.readOnly(e)) {
                refuseOrTell();
            }
            if (SqlFailures.refusesLogin(e) && !awaited) {
                throw new StartRefusedException("the server refuses the login: " + SqlFailures.reason(e), e);
            }
            throw SqlFailures.of("opening the store", e);
        }
    }

    private void refuseOrTell() {
        if (!awaited) {
            throw new StartRefusedException(StandbyGuard.REFUSED);
        }
        if (!told) {
            told = true;
            LOG.warn(
                    "the server that answers now is a standby; the engine waits until it is promoted, or the primary answers");
        }
    }

    /**
     * Checks that the role may run relay and cursors.
     *
     * @throws dev.fanout.StartRefusedException if it may not
     */
    public void checkMayRun() {
        checks.checkRunner(ServerInfo.read(storeContext));
    }

    private Layout register(ServerInfo serverInfo, Declaration declaration) {
        try {
            return storeContext
                    .sessions()
                    .transaction(
                            "registering streams and children",
                            connection -> layoutRegistry.register(connection, declaration));
        } catch (FanoutException e) {
            throw Privileges.orElse(storeContext, serverInfo.role(), e);
        }
    }
}
