// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Inspector.TableSize;
import java.util.List;

/** Measures disk use. */
public interface TableSizes {

    /** Reads each table's size, and its growth since the oldest sample, largest table first. */
    List<TableSize> tableSizes();

    /** Stores a sample of the sizes unless a recent one exists, and removes those older than about a day. */
    void sampleTableSizes();
}
