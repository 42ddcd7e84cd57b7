// SPDX-License-Identifier: Apache-2.0
/** Publishes the result of a query over the application's tables as a stream of documents. Start with {@link dev.fanout.documents.Documents}. */
@NullMarked
package dev.fanout.documents;

import org.jspecify.annotations.NullMarked;
