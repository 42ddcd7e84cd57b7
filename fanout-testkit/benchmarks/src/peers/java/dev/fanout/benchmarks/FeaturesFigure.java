// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.springframework.boot.Banner;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/**
 * Times single features at a usual size and at ten times that, beside the leanest SQL that does the same. Figures are named
 * {@code features.PART.SIZE.METRIC}. The property {@code bench.features} selects parts, with commas between their names.
 */
final class FeaturesFigure implements Figure {

    @Override
    public String name() {
        return "features";
    }

    @Override
    public void measure(Bench bench) {
        Map<String, Bench.Step> parts = new LinkedHashMap<>();
        parts.put("job", () -> MethodJobs.measure(bench));
        parts.put("tenants", () -> HeldTenant.measure(bench));
        parts.put("search", () -> PersonSearch.measure(bench));
        parts.put("schedules", () -> ManySchedules.measure(bench));
        String property = System.getProperty("bench.features", "");
        List<String> selected = property.isBlank() ? List.copyOf(parts.keySet()) : List.of(property.split(",", -1));
        if (!parts.keySet().containsAll(selected)) {
            throw new IllegalArgumentException(
                    "bench.features=" + property + " names an unknown part: use some of " + parts.keySet());
        }
        parts.forEach((name, part) -> {
            if (selected.contains(name)) {
                bench.attempt("features " + name, part);
            }
        });
    }

    /** Returns the start of a figure's name. */
    static String prefix(String part, int size) {
        return "features." + part + "." + Form.sizeName(size) + ".";
    }

    /** Alternates the contenders, and reports their medians and the median ratios of the first to the others. */
    static void compare(
            Bench bench, String prefix, String unit, List<String> contenders, Rounds.Measurement<String> measurement)
            throws SQLException {
        Rounds<String> rounds = Rounds.alternate(bench.form().rounds(), contenders, measurement);
        contenders.forEach(name -> bench.figures().add(prefix + name, rounds.median(name), unit));
        for (String name : contenders.subList(1, contenders.size())) {
            bench.figures().add(prefix + "ratio." + name, rounds.medianRatio(contenders.getFirst(), name), "x");
        }
    }

    /** Starts a Spring Boot application with default settings. It closes the pool when it is closed. */
    static ConfigurableApplicationContext start(HikariDataSource pool, Consumer<GenericApplicationContext> beans) {
        return new SpringApplicationBuilder(AnnotationContender.Application.class)
                .bannerMode(Banner.Mode.OFF)
                .registerShutdownHook(false)
                .properties("spring.flyway.enabled=false")
                .initializers((GenericApplicationContext context) -> {
                    context.registerBean(HikariDataSource.class, () -> pool);
                    beans.accept(context);
                })
                .run();
    }
}
