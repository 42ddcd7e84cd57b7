// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.samskivert.mustache.BasicCollector;
import com.samskivert.mustache.Mustache;
import com.samskivert.mustache.Template;
import dev.fanout.internal.text.Units;
import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Renders pages. Templates escape every value, and can read nothing but a {@link Model}. */
final class Templates {

    private final Map<String, Template> compiled = new ConcurrentHashMap<>();
    private final Mustache.Compiler compiler = Mustache.compiler()
            .strictSections(true)
            .emptyStringIsFalse(true)
            .zeroIsFalse(true)
            .withFormatter(Templates::format)
            .withEscaper(Formats::html)
            .withLoader(name -> new StringReader(source(name)))
            // The default collector also reads fields and methods by reflection.
            .withCollector(new BasicCollector() {
                @Override
                public <K, V> Map<K, V> createFetcherCache() {
                    return new ConcurrentHashMap<>();
                }
            });

    byte[] render(Page page, Exchange exchange) {
        String section = switch (page.template()) {
            case "overview", "child" -> "overview";
            case "queues", "queue" -> "queues";
            case "definition" -> "documents";
            case "audit" -> "audits";
            default -> page.template();
        };
        Model model = page.model()
                .with("base", exchange.url(""))
                .with("writable", exchange.writable())
                .with("tokens", exchange.tokenFields())
                .with("longestParked", null)
                .with("posted", exchange.posted())
                .with("origin", exchange.origin())
                .with("originUrl", exchange.originUrl(exchange.url("/")))
                .with("pageTitle", page.title())
                .with("refresh", page.refreshSeconds())
                .with(
                        "plots",
                        page.template().equals("overview") || page.template().equals("child"))
                .with("result", Result.message(exchange));
        for (String tab : List.of("Overview", "Queues", "Documents", "Audits", "Parked", "Nodes", "Entity")) {
            model.with("in" + tab, tab.equalsIgnoreCase(section));
        }
        model.with("content", template(page.template()).execute(model));
        return template("layout").execute(model).getBytes(UTF_8);
    }

    private Template template(String name) {
        return compiled.computeIfAbsent(name, missing -> compiler.compile(source(missing)));
    }

    private static String source(String name) {
        return new String(Assets.read("templates/" + name + ".html"), UTF_8).strip();
    }

    private static String format(Object value) {
        if (value instanceof Long number) {
            return Formats.number(number);
        }
        return value instanceof Duration duration ? Units.duration(duration) : value.toString();
    }
}
