// SPDX-License-Identifier: Apache-2.0
/** What is committed is delivered, once, in the order of versions. */
package dev.fanout.postgres.tests.order;
