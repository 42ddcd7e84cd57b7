// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.Append;
import dev.fanout.Appended;
import java.util.List;

/** Appends events in the Spring transaction of the calling thread. A unit test can replace it with a lambda or a mock. */
@FunctionalInterface
public interface EventAppender {

    /**
     * Appends to several entities. Entities are locked in a fixed order, so two batches cannot deadlock.
     *
     * @param batch what to append
     * @return what was written, in the order of the batch
     */
    List<Appended> append(List<Append> batch);

    /**
     * Appends to one entity.
     *
     * @param append what to append
     * @return what was written
     */
    default Appended append(Append append) {
        return append(List.of(append)).get(0);
    }
}
