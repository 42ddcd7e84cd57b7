// SPDX-License-Identifier: Apache-2.0
/** Metrics, health and the Actuator endpoint. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.monitoring;

import org.jspecify.annotations.NullMarked;
