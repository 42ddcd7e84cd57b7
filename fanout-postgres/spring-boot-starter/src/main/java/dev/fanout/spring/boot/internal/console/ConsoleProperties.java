// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.console;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;

/**
 * The {@code fanout.console.*} properties.
 *
 * @param enabled Whether to serve the web console. Requires the fanout-console dependency and a servlet application.
 * @param path Path of the console, below the servlet context path.
 * @param writable Whether the console may requeue, discard, pause and rebuild.
 * @param showPayloads Whether the console shows the payloads and headers of events.
 * @param role Role that a user needs to open the console.
 * @param protectedByGateway Whether a gateway or a filter admits only operators to the path. If true, the console checks no role.
 */
@ConfigurationProperties(prefix = "fanout.console", ignoreUnknownFields = false)
public record ConsoleProperties(
        @DefaultValue("false") boolean enabled,
        @DefaultValue("/fanout") String path,
        @DefaultValue("false") boolean writable,
        @DefaultValue("false") boolean showPayloads,
        @DefaultValue("OPERATOR") String role,
        @DefaultValue("false") boolean protectedByGateway) {

    private static final Pattern PATH = Pattern.compile("(/[\\w~-][\\w.~-]*)+/?");

    /**
     * Returns the path without a trailing slash.
     *
     * @return the path
     * @throws InvalidConfigurationPropertyValueException if the path is the root, is relative or needs URL encoding
     */
    public String mountPath() {
        if (!PATH.matcher(path).matches()) {
            throw new InvalidConfigurationPropertyValueException(
                    "fanout.console.path",
                    path,
                    "use a path below the root, such as /fanout or /admin/fanout, of letters, digits and - _ . ~");
        }
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }

    /**
     * Returns the role that the servlet checks.
     *
     * @return the role, or null if a gateway protects the path
     * @throws InvalidConfigurationPropertyValueException if the role is blank
     */
    @Nullable
    String requiredRole() {
        if (role.isBlank()) {
            throw new InvalidConfigurationPropertyValueException(
                    "fanout.console.role",
                    role,
                    "name a role, or remove the property and set fanout.console.protected-by-gateway=true");
        }
        return protectedByGateway ? null : role.strip();
    }
}
