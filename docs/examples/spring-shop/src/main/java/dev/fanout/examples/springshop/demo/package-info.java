// SPDX-License-Identifier: Apache-2.0
/** Runs the shop on two replicas and a temporary PostgreSQL, and checks the results. The shop does not depend on this package. */
@NullMarked
package dev.fanout.examples.springshop.demo;

import org.jspecify.annotations.NullMarked;
