// SPDX-License-Identifier: Apache-2.0
/** Publishes events to Kafka, and applies them in a consumer group. */
@NullMarked
package dev.fanout.kafka;

import org.jspecify.annotations.NullMarked;
