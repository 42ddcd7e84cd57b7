// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Objects;

/**
 * Identifies an entity (aggregate) by tenant, type and id.
 *
 * <p>Ordering and versions are per entity, and all events of an entity go to one partition. References are equal by
 * value and sort by tenant, type and id, which is also the order in which a batch locks entities.
 *
 * @param tenant the tenant, or {@value #DEFAULT_TENANT} if the application has no tenants; 1 to 127 printable
 *     characters
 * @param type the entity type, such as {@code asset}, which selects the streams; 1 to 127 printable characters
 * @param id the id, unique within tenant and type; 1 to 512 characters
 */
public record EntityRef(String tenant, String type, String id) implements Comparable<EntityRef> {

    /** The tenant used when the application specifies none. */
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
     * @throws IllegalArgumentException if the name is invalid
     */
    public static String checkTenant(String tenant) {
        return Names.checkPrintable("tenant", Objects.requireNonNull(tenant, "tenant"));
    }

    /**
     * Creates a reference in the {@linkplain #DEFAULT_TENANT default tenant}.
     *
     * @param type the entity type
     * @param id the entity's id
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
