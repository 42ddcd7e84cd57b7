// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.io.IOException;
import java.sql.SQLException;

/** Keeps a Lucene index of the products. */
interface ProductIndexer extends AutoCloseable {

    /** The name of the index, and of its subdirectory. */
    String INDEX = "product";

    /** Indexes the existing products, and returns when Lucene has committed them. */
    void backfill(int products);

    /** Commits a change to the database. The index follows asynchronously. */
    void setPrice(long product, int price) throws SQLException;

    @Override
    void close() throws IOException;
}
