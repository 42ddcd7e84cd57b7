// SPDX-License-Identifier: Apache-2.0
/** Publishes events to RabbitMQ with publisher confirms. */
@NullMarked
package dev.fanout.rabbitmq;

import org.jspecify.annotations.NullMarked;
