// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A change that a form requests.
 *
 * @param target describes what changes, for the audit log
 * @param confirmation the page that the operator must confirm first; null if the change is not destructive
 * @param returnUrl the page that shows the result unless the form names its {@link Exchange#origin}
 * @param result the result if the change applied to anything
 * @param change makes the change, and returns the number of entities, items or children that it applied to
 */
record Action(String target, @Nullable Page confirmation, String returnUrl, Result result, Supplier<Long> change) {

    private static final Logger AUDIT = LoggerFactory.getLogger("dev.fanout.console.audit");

    /** Makes and logs the change, and returns the URL to redirect to. */
    String execute(Exchange exchange) {
        String user = exchange.request().user();
        String entry =
                "user=" + (user == null ? "-" : quoted(user)) + " action=" + exchange.actionName() + " " + target;
        long count;
        try {
            count = change.get();
        } catch (RuntimeException e) {
            // The change may have been committed although its reply was lost.
            AUDIT.info("{} failure={}", entry, quoted(String.valueOf(e.getMessage())));
            throw e;
        }
        AUDIT.info("{} count={}", entry, count);
        String url = exchange.originUrl(returnUrl);
        return url + (url.contains("?") ? "&" : "?") + "done=" + (count == 0 ? Result.UNCHANGED : result) + "&count="
                + count;
    }

    /** Returns the log's fields for an entity, after a space. */
    static String fields(EntityRef entity) {
        return " tenant=" + quoted(entity.tenant()) + " type=" + quoted(entity.type()) + " id=" + quoted(entity.id());
    }

    /** Quotes a value so that it cannot forge a field or a line of the log. */
    static String quoted(String value) {
        return '"' + FanoutException.oneLine(value.replace("\\", "\\\\").replace("\"", "\\\"")) + '"';
    }
}
