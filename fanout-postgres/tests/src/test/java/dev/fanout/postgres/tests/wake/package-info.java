// SPDX-License-Identifier: Apache-2.0
/** Tests of which readers a publication wakes. */
package dev.fanout.postgres.tests.wake;
