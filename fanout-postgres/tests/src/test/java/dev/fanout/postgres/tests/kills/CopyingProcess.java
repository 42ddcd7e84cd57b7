// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import java.io.IOException;
import java.sql.Connection;
import java.util.function.Consumer;

/** An engine whose child is being rebuilt beside the copy that serves, in a process of its own; it stands still at a point. */
final class CopyingProcess {

    /** Where it can be hit. */
    enum Point {
        /** An event of the history is in the new copy, and nobody knows. */
        WHILE_FILLING,
        /** The new copy has taken the child's place, and no reader uses it. */
        BEFORE_ACTIVATING
    }

    private CopyingProcess() {}

    public static void main(String[] arguments) throws IOException {
        Point point = Point.valueOf(arguments[2]);
        Consumer<Point> still = OwnProcess.stillAt(point, point == Point.WHILE_FILLING ? RebuildingProcess.EVENTS : 1);
        OwnProcess.run(arguments, 4, pool -> engine(pool, still));
    }

    static Fanout<Connection> engine(HikariDataSource pool, Consumer<Point> passing) {
        return Engines.on(pool, 2)
                .settings(RebuildingProcess.PAGED)
                .child(
                        "copied",
                        child -> child.of(Engines.STREAM)
                                .projection(new Watched(new CopiedTable(pool), passing))
                                .fromBeginning())
                .build();
    }

    /** Tells where it is. */
    private record Watched(CopiedTable table, Consumer<Point> passing) implements Projection, Generations<Projection> {

        @Override
        public Outcome apply(Event event) throws Exception {
            return table.apply(event);
        }

        @Override
        public Projection open(int generation) {
            Projection copy = table.open(generation);
            return event -> {
                Outcome outcome = copy.apply(event);
                passing.accept(Point.WHILE_FILLING);
                return outcome;
            };
        }

        @Override
        public void activate(int generation) throws Exception {
            passing.accept(Point.BEFORE_ACTIVATING);
            table.activate(generation);
        }

        @Override
        public void drop(int generation) throws Exception {
            table.drop(generation);
        }
    }
}
