// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

/**
 * A strict comparison between the use that it binds and a bound use.
 *
 * @param ownFirst whether {@code own} is the left operand
 * @param exact whether the comparison holds only for values that print alike
 */
record Comparison(Term own, Term source, Catalog.Operator operator, boolean ownFirst, long collation, boolean exact) {

    Comparison between(Term newOwn, Term newSource) {
        return new Comparison(newOwn, newSource, operator, ownFirst, collation, exact);
    }
}
