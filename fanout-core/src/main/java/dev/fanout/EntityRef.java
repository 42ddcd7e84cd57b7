// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Objects;

/**
 * Names one entity: the thing of the application that changes.
 *
 * <p>Order is promised per entity, a version grows per entity, and an entity never spans two partitions.
 * References compare by value and order by tenant, type and id, which is also the order in which a batch locks
 * entities.
 *
 * @param tenant whose entity it is; {@value #DEFAULT_TENANT} where the application has no tenants; 1 to 127
 *     printable characters
 * @param type what kind of entity it is, such as {@code asset}; streams choose what they carry by it; 1 to 127
 *     printable characters
 * @param id which one of its type, unique within tenant and type; 1 to 512 characters
 */
public record EntityRef(String tenant, String type, String id) implements Comparable<EntityRef> {

    /** The tenant of every entity for which the application names none. */
    public static final String DEFAULT_TENANT = "default";

    private static final int MAX_ID = 512;

    /**
     * Checks the three parts.
     *
     * @throws IllegalArgumentException if a part is empty, too long, or holds a character that is not allowed in it
     */
    public EntityRef {
        Names.checkPrintable("tenant", tenant);
        Names.checkPrintable("entity type", type);
        Names.checkText("entity id", id, MAX_ID);
    }

    /**
     * Checks a tenant's name.
     *
     * @param tenant the name
     * @return the name
     * @throws IllegalArgumentException if no tenant can have it
     */
    public static String checkTenant(String tenant) {
        return Names.checkPrintable("tenant", Objects.requireNonNull(tenant, "tenant"));
    }

    /**
     * Names an entity of the {@linkplain #DEFAULT_TENANT default tenant}.
     *
     * @param type what kind of entity it is
     * @param id which one of its type
     * @return the reference
     */
    public static EntityRef of(String type, String id) {
        return new EntityRef(DEFAULT_TENANT, type, id);
    }

    @Override
    public int compareTo(EntityRef other) {
        int byTenant = tenant.compareTo(other.tenant);
        if (byTenant != 0) {
            return byTenant;
        }
        int byType = type.compareTo(other.type);
        return byType != 0 ? byType : id.compareTo(other.id);
    }

    /**
     * Returns {@code tenant/type/id} on one line, for messages. A slash or backslash in the tenant or the type gets a
     * backslash before it, and unprintable characters of the id are shown as Java escapes.
     */
    @Override
    public String toString() {
        return segment(tenant) + "/" + segment(type) + "/" + Texts.escaped(id);
    }

    /** Without this, entities of the tenants {@code a} and {@code a/b} could have the same text. */
    private static String segment(String name) {
        return name.replace("\\", "\\\\").replace("/", "\\/");
    }
}
