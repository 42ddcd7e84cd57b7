// SPDX-License-Identifier: Apache-2.0
/** Tests of timers. */
package dev.fanout.postgres.tests.timers;
