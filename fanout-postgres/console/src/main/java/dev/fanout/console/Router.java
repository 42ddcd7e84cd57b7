// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.ClosedException;
import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.UnknownChildException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Selects the page or action for a request, turns failures into error pages, and adds the security headers. */
final class Router {

    private static final Logger LOG = LoggerFactory.getLogger(Console.class);

    /** The snapshot's queries are cheap, so a short deadline detects an outage. A page may scan large tables. */
    private static final Duration SNAPSHOT_DEADLINE = Duration.ofSeconds(5);

    private static final Duration PAGE_DEADLINE = Duration.ofSeconds(20);
    private static final Map<String, String> SECURITY_HEADERS = Map.of(
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                    + " form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
            "X-Content-Type-Options",
            "nosniff",
            "X-Frame-Options",
            "DENY",
            "Cache-Control",
            "no-store",
            // With no-referrer, browsers send "Origin: null", which the CSRF check refuses.
            "Referrer-Policy",
            "same-origin");

    private interface View {
        Page show(Exchange exchange, Snapshot snapshot);
    }

    private final NodesPage nodes = new NodesPage();
    private final Map<String, View> views = Map.of(
            "/", OverviewPage::show,
            "/child", ChildPage::show,
            "/queues", QueuePages::list,
            "/queue", QueuePages::instance,
            "/documents", DocumentPages::show,
            "/audits", AuditPages::show,
            "/parked", ParkedSearchPage::show,
            "/nodes", (exchange, snapshot) -> nodes.show(exchange),
            "/problem", (exchange, snapshot) -> Problems.entry(exchange),
            "/entity", EntityLookup::show);

    private final Templates templates = new Templates();
    private final Workers workers = new Workers();

    Console.Response route(Exchange exchange) {
        try {
            return exchange.request().path().startsWith(Exchange.ACTIONS) ? act(exchange) : show(exchange);
        } catch (Refusal refusal) {
            return error(exchange, refusal);
        } catch (StoreUnavailableException e) {
            Model model = new Model().with("cause", e.getMessage());
            return page(
                    exchange, 503, new Page("unreachable", "Database unreachable", exchange.posted() ? 0 : 2, model));
        } catch (UnknownChildException e) {
            return error(exchange, Refusal.notFound(e.getMessage()));
        } catch (IllegalArgumentException e) {
            return error(exchange, Refusal.invalid(e.getMessage()));
        } catch (StartRefusedException e) {
            return error(exchange, Refusal.conflict(e.getMessage()));
        } catch (ClosedException e) {
            return error(exchange, new Refusal(503, "The application is shutting down", "Reload this page later."));
        } catch (RuntimeException e) {
            LOG.warn(
                    "The console failed to answer {}",
                    FanoutException.oneLine(exchange.request().toString()),
                    e);
            String explanation = e instanceof FanoutException ? e.getMessage() : "The server's log has the cause.";
            return error(exchange, new Refusal(500, "The request failed", explanation));
        }
    }

    private Console.Response show(Exchange exchange) {
        String path = exchange.request().path();
        if (!Set.of("GET", "HEAD").contains(exchange.request().method())) {
            throw new Refusal(405, "Method not allowed", "This address accepts only GET.");
        }
        Assets.Asset asset = Assets.at(path);
        if (asset != null) {
            return response(200, Map.of("Content-Type", asset.contentType()), Assets.read(asset.resource()));
        }
        View view = views.get(path.isEmpty() ? "/" : path);
        if (view == null) {
            throw Refusal.notFound("The console has no page at this address.");
        }
        Snapshot snapshot = snapshot(exchange);
        return page(exchange, 200, workers.read(PAGE_DEADLINE, () -> view.show(exchange.with(snapshot), snapshot)));
    }

    private Console.Response act(Exchange exchange) {
        if (!exchange.posted()) {
            throw new Refusal(405, "Method not allowed", "This address accepts only POST. Use the console's buttons.");
        }
        if (!exchange.writable()) {
            throw new Refusal(
                    403, "The console is read-only", "Nothing was changed. Configure it as writable to allow changes.");
        }
        exchange.csrf().check();
        Snapshot snapshot = snapshot(exchange);
        Action action = workers.read(PAGE_DEADLINE, () -> new Actions(exchange.with(snapshot), snapshot).parse());
        Page confirmation = action.confirmation();
        if (confirmation != null && !exchange.confirmed()) {
            return page(exchange, 200, confirmation.with("back", exchange.originUrl(action.returnUrl())));
        }
        String location = workers.write(PAGE_DEADLINE, () -> action.execute(exchange));
        return response(303, Map.of("Location", location), new byte[0]);
    }

    private Snapshot snapshot(Exchange exchange) {
        return workers.read(SNAPSHOT_DEADLINE, () -> Snapshot.read(exchange.fanout()));
    }

    private Console.Response error(Exchange exchange, Refusal refusal) {
        Model model = new Model().with("explanation", refusal.getMessage());
        return page(exchange, refusal.status(), new Page("error", refusal.title(), 0, model));
    }

    private Console.Response page(Exchange exchange, int status, Page page) {
        Map<String, String> headers = new HashMap<>();
        headers.put("Content-Type", "text/html; charset=utf-8");
        if (status == 405) {
            headers.put("Allow", exchange.request().path().startsWith(Exchange.ACTIONS) ? "POST" : "GET, HEAD");
        }
        // A refused POST from another site arrives without the cookie, and must not replace the open tabs' token.
        if (exchange.writable() && status == 200) {
            exchange.csrf().newCookie().ifPresent(cookie -> headers.put("Set-Cookie", cookie));
        }
        return response(status, headers, templates.render(page, exchange));
    }

    private static Console.Response response(int status, Map<String, String> headers, byte[] body) {
        Map<String, String> all = new HashMap<>(SECURITY_HEADERS);
        all.putAll(headers);
        return new Console.Response(status, all, body);
    }
}
