// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.EntityRef;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --tenant} option of a command that names an entity or an instance. */
final class TenantOption {

    @Option(
            names = "--tenant",
            paramLabel = "TENANT",
            description = "The tenant of the entity, the instance or the timer.")
    @Nullable
    String given;

    String orDefault() {
        return Objects.requireNonNullElse(given, EntityRef.DEFAULT_TENANT);
    }

    EntityRef entity(String type, String id) {
        return new EntityRef(orDefault(), type, id);
    }
}
