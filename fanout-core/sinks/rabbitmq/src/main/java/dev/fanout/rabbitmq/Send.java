// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import dev.fanout.Outcome;
import java.util.concurrent.CompletableFuture;

/**
 * One attempt to publish a message.
 *
 * @param suspect whether the message was in flight when the broker closed a channel because of some message
 */
record Send(Message message, CompletableFuture<Outcome> result, boolean suspect) {}
