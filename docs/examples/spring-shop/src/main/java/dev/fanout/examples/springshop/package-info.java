// SPDX-License-Identifier: Apache-2.0
/** A shop that stores orders with JPA and derives a read model, a search index and reminders from their events. */
@NullMarked
package dev.fanout.examples.springshop;

import org.jspecify.annotations.NullMarked;
