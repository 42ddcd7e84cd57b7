// SPDX-License-Identifier: Apache-2.0
/** Gives audits the documents as the tables define them. */
@NullMarked
package dev.fanout.documents.internal.audit;

import org.jspecify.annotations.NullMarked;
