// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.handler;

import dev.fanout.OutageException;
import dev.fanout.internal.error.CauseChain;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Explains why {@code SimpleJdbcInsert} fails during a rebuild. It looks its table up in all schemas, and gives up if it finds
 * several of which none is in {@code public}. That also fails live deliveries, through no fault of their events.
 */
final class AmbiguousTables {

    /** Spring has no exception class for this case. */
    private static final Pattern MESSAGE =
            Pattern.compile("Unable to locate table meta-data for '(.+)' in the default schema");

    private AmbiguousTables() {}

    /** Throws an outage, which parks no event, if a handler has failed because Spring found one of its tables twice. */
    static void check(Exception failure, String child, List<String> tables) {
        for (Throwable link : CauseChain.of(failure)) {
            Matcher message = MESSAGE.matcher(String.valueOf(link.getMessage()));
            if (link instanceof DataAccessResourceFailureException
                    && message.matches()
                    && tables.stream().map(TableNames::inCatalog).anyMatch(message.group(1)::equalsIgnoreCase)) {
                throw new OutageException(
                        "SimpleJdbcInsert finds several tables named " + message.group(1)
                                + ", as it does while a rebuild"
                                + " has copies. No event is lost. Build it with usingColumns(..) and"
                                + " withoutTableColumnMetaDataAccess(). Until then, `fanout rebuild --cancel " + child
                                + "` resumes delivery",
                        failure);
            }
        }
    }
}
