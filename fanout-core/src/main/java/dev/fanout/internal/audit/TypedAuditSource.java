// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditSource;
import java.util.List;

/** An audit's source that knows which of its fields are times, which a store may hold in another notation. */
public interface TypedAuditSource extends AuditSource {

    /** Returns the paths of the fields in which one of this source's values and an entry have the same time. */
    List<String> equalTimes(String expected, String actual);
}
