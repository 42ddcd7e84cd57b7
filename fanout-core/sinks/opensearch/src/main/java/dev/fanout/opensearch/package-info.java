// SPDX-License-Identifier: Apache-2.0
/** Keeps an OpenSearch or Elasticsearch index up to date with versioned bulk writes. */
@NullMarked
package dev.fanout.opensearch;

import org.jspecify.annotations.NullMarked;
