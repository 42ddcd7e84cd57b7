// SPDX-License-Identifier: Apache-2.0
/** The README's shop. Each order gets a mail, stock, an invoice and a request for a review. */
@NullMarked
package dev.fanout.examples.springshop;

import org.jspecify.annotations.NullMarked;
