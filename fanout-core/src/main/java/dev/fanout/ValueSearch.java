// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A value for {@link Fanout#findEntities} to search for, and where. Immutable.
 *
 * <p>The value matches a whole JSON string or an object's key, at any depth, with the same case and characters. If it is a
 * decimal number, it also matches that JSON number: {@code 42} finds {@code "42"}, {@code 42} and {@code 42.0}, but neither
 * {@code 420} nor {@code "user 42"}.
 *
 * @since 0.14.0
 */
public final class ValueSearch {

    private static final int MAX_LENGTH = 10_000;

    private final String value;
    private final @Nullable String tenant;
    private final @Nullable String entityType;

    private ValueSearch(String value, @Nullable String tenant, @Nullable String entityType) {
        this.value = value;
        this.tenant = tenant;
        this.entityType = entityType;
    }

    /**
     * Creates a search in all tenants and entity types.
     *
     * @param value the text or the number, without JSON's quotes and escapes
     * @return the search
     * @throws IllegalArgumentException if the value is blank, has over 10,000 characters, or cannot be stored
     */
    public static ValueSearch of(String value) {
        // These messages MUST NOT quote the value, as those of Names do: it is personal data.
        if (Objects.requireNonNull(value, "value").isBlank() || value.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    "the value to find is blank or too long: use 1 to " + MAX_LENGTH + " characters");
        }
        if (!Names.storable(value)) {
            throw new IllegalArgumentException(
                    "the value to find has the NUL character or half of a surrogate pair, which no event can hold; remove it");
        }
        return new ValueSearch(value, null, null);
    }

    /**
     * Limits the search to a tenant. It then reads only that tenant's data.
     *
     * @param tenant the tenant
     * @return a copy
     * @throws IllegalArgumentException if the tenant is invalid
     */
    @CheckReturnValue
    public ValueSearch tenant(String tenant) {
        return new ValueSearch(value, EntityRef.checkTenant(tenant), entityType);
    }

    /** {@return the only tenant to search; empty for all} */
    public Optional<String> tenant() {
        return Optional.ofNullable(tenant);
    }

    /**
     * Limits the search to an entity type. That makes it faster only together with a tenant.
     *
     * @param entityType the entity type
     * @return a copy
     * @throws IllegalArgumentException if the type is invalid
     */
    @CheckReturnValue
    public ValueSearch entityType(String entityType) {
        return new ValueSearch(
                value, tenant, Names.checkPrintable("entity type", Objects.requireNonNull(entityType, "entityType")));
    }

    /** {@return the only entity type to search; empty for all} */
    public Optional<String> entityType() {
        return Optional.ofNullable(entityType);
    }

    /** {@return the value to find} */
    public String value() {
        return value;
    }

    /** Omits the value, because it is personal data. */
    @Override
    public String toString() {
        return "ValueSearch[tenant=" + tenant + ", entityType=" + entityType + "]";
    }
}
