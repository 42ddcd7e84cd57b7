// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

/**
 * A server process that serves one connection, as reported by {@code pg_stat_activity}.
 *
 * @param pid the process id on the server
 * @param application the application name, or empty if the client set none
 * @param state the state, such as {@code active}, {@code idle} or {@code idle in transaction}
 * @param query the current or most recent statement
 */
public record Backend(int pid, String application, String state, String query) {

    @Override
    public String toString() {
        return "pid=%d application='%s' state='%s' query: %s".formatted(pid, application, state, query);
    }
}
