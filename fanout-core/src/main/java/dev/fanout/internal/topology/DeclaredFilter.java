// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Filter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A child's filter as one release declares it. Functions are compared by name, because only their own process can call them.
 *
 * @param text the stored form; empty for no filter
 */
public record DeclaredFilter(
        String text, Filter declarative, @Nullable String function) {

    public static DeclaredFilter of(ChildSpec<?> child) {
        return new DeclaredFilter(
                Objects.requireNonNullElse(DeclarationMapper.filter(child), ""),
                Objects.requireNonNullElse(child.filter(), Filter.anyType()),
                child.filterFunction());
    }

    /** Parses the stored form. A filter in the syntax of a later release may accept anything. */
    public static DeclaredFilter parse(String text) {
        String json = text.startsWith("{") ? text : null;
        String function = text.startsWith("\"") ? text.substring(1, text.length() - 1) : null;
        if (text.startsWith("[")) {
            int separator = text.lastIndexOf(", \"");
            json = text.substring(1, separator);
            function = text.substring(separator + 3, text.length() - 2);
        }
        try {
            return new DeclaredFilter(text, json == null ? Filter.anyType() : Filter.parse(json), function);
        } catch (IllegalArgumentException laterSyntax) {
            return new DeclaredFilter(text, Filter.anyType(), function);
        }
    }

    public String fingerprint() {
        return Filters.fingerprint(text);
    }

    /** Returns true only if this filter accepts every event that the other accepts. */
    public boolean covers(DeclaredFilter other) {
        return Filters.covers(declarative, other.declarative) && coversFunction(other);
    }

    private boolean coversFunction(DeclaredFilter other) {
        return function == null || function.equals(other.function);
    }

    /**
     * Returns whether this filter may accept an event that another has rejected.
     *
     * @param event the event, or null if only its type is known
     */
    public boolean mayAccept(String type, @Nullable Event event, DeclaredFilter rejecting) {
        if (!declarative.passesType(type) || (event != null && !Filters.passes(declarative, event))) {
            return false;
        }
        boolean rejectedByFunction = rejecting.declarative.passesType(type)
                && (event == null
                        ? Filters.coversConditions(rejecting.declarative, declarative)
                        : Filters.passes(rejecting.declarative, event));
        return !rejectedByFunction || !rejecting.coversFunction(this);
    }
}
