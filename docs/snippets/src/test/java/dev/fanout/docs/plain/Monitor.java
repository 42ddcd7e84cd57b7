// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-Monitor
import dev.fanout.Fanout;
import dev.fanout.Status;

class Monitor {
    static void print(Fanout<?> fanout) {
        Status status = fanout.status();
        for (Status.Child child : status.children()) {
            System.out.println(child.child() + " lags by " + child.lag().events() + " events");
        }
        for (Status.Problem problem : fanout.inspect().problems(status)) {
            System.out.println(problem.kind() + ": " + problem.subject());
        }
    }
}
// end
