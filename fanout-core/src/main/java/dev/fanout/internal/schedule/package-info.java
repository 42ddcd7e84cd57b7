// SPDX-License-Identifier: Apache-2.0
/** Runs recurring tasks on one replica. A schedule is a timer and an instance of a queue, and uses the engine as an application would. */
@NullMarked
package dev.fanout.internal.schedule;

import org.jspecify.annotations.NullMarked;
