// SPDX-License-Identifier: Apache-2.0
/** Tests of delivery to every node. */
package dev.fanout.postgres.tests.subscription;
