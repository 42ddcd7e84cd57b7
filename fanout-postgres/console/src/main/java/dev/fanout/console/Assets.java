// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The static files. Only the listed paths are served, so a request cannot name another resource. */
final class Assets {

    record Asset(String resource, String contentType) {}

    private static final String CSS = "text/css; charset=utf-8";
    private static final String SCRIPT = "text/javascript; charset=utf-8";
    private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";
    private static final Map<String, Asset> BY_PATH = Map.of(
            "/assets/console.css", new Asset("assets/console.css", CSS),
            "/assets/console.js", new Asset("assets/console.js", SCRIPT),
            "/assets/icon.svg", new Asset("assets/icon.svg", "image/svg+xml"),
            "/assets/uplot.css", new Asset(UPLOT + "uPlot.min.css", CSS),
            "/assets/uplot.js", new Asset(UPLOT + "uPlot.iife.min.js", SCRIPT));

    private Assets() {}

    static @Nullable Asset at(String path) {
        return BY_PATH.get(path);
    }

    static byte[] read(String resource) {
        try (InputStream in = Assets.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException("the class path lacks " + resource
                        + "; keep the resources and dependency versions of fanout-console");
            }
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
