// SPDX-License-Identifier: Apache-2.0
/** Runs the shop on an embedded PostgreSQL. The application does not depend on this package. */
@NullMarked
package dev.fanout.examples.springshop.demo;

import org.jspecify.annotations.NullMarked;
