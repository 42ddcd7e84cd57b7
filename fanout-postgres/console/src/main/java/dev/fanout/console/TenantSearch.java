// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Queue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * One page of the tenants of a queue whose names contain a text, ignoring case.
 *
 * @param tenants the tenants in ascending order, except that an exact match opens the first page
 * @param next the tenant after which the next page starts, or an empty string on the last page
 */
record TenantSearch(List<String> tenants, String next) {

    private static final int TENANTS_PER_PAGE = 20;
    private static final int NAMES_PER_QUERY = 10_000;

    /** An empty text matches every tenant. */
    static TenantSearch of(Queue queue, String text, String after) {
        List<String> found = new ArrayList<>();
        int limit = text.isEmpty() ? TENANTS_PER_PAGE + 1 : NAMES_PER_QUERY;
        List<String> names = queue.tenants(after, limit);
        while (true) {
            names.stream()
                    .filter(name -> matches(name, text) && !name.equals(text))
                    .forEach(found::add);
            if (names.size() < limit || found.size() > TENANTS_PER_PAGE) {
                break;
            }
            names = queue.tenants(names.get(limit - 1), limit);
        }
        List<String> page = new ArrayList<>();
        // Otherwise the tenant "7" would come after pages of "107", "117" and so on.
        if (after.isEmpty() && !text.isEmpty() && !queue.instances(text, 1).isEmpty()) {
            page.add(text);
        }
        page.addAll(found.subList(0, Math.min(found.size(), TENANTS_PER_PAGE)));
        return new TenantSearch(page, found.size() > TENANTS_PER_PAGE ? found.get(TENANTS_PER_PAGE - 1) : "");
    }

    static boolean matches(String tenant, String text) {
        return tenant.toLowerCase(Locale.ROOT).contains(text.toLowerCase(Locale.ROOT));
    }
}
