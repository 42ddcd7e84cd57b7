// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.PossibleAuthenticationFailureException;
import com.rabbitmq.client.ShutdownSignalException;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.internal.error.CauseChain;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** Turns what went wrong into outcomes that name the cause and the remedy. */
record Failures(String exchange, boolean skipsUnroutable) {

    private static final String CHECK_BROKER = "check that the broker is running and reachable";

    Outcome unroutable(Message message) {
        String reason = "no queue is bound to " + target() + " for the routing key '"
                + FanoutException.oneLine(message.routingKey()) + "'";
        return skipsUnroutable
                ? Outcome.skip(reason)
                : Outcome.park(reason + ": bind one, or call skipUnroutable() on the sink's builder, then requeue");
    }

    Outcome headersTooLarge(Message message, int frameMax) {
        return Outcome.park("headers of about " + message.headerBytes() + " bytes exceed RabbitMQ's frame size of "
                + frameMax + ": raise frame_max, restart the broker and requeue, or discard the event");
    }

    /** Returns the outcome of a message that was the only unconfirmed one when its channel closed. */
    Outcome closedAlone(Message message, Closure closure) {
        String text = FanoutException.oneLine(closure.text());
        return switch (closure.kind()) {
            case TOO_LARGE ->
                Outcome.park("a message of " + message.body().length + " bytes is too large for RabbitMQ (" + text
                        + "): raise max_message_size, restart the broker and requeue, or discard the event");
            case FORBIDDEN_KEY ->
                Outcome.park("RabbitMQ refuses a routing key (" + text
                        + "): extend the user's topic permissions and requeue, or discard the event");
            case INVALID_MESSAGE ->
                Outcome.park("RabbitMQ refuses the message (" + text
                        + "): discard the event, and append it without that header");
            case UNEXPLAINED -> unexplained(message, text, closure.signal());
            case OUTAGE -> of(closure.signal());
        };
    }

    /** Returns the outcome of a forbidden key while the permissions may forbid every key, which can end without a requeue. */
    Outcome noKeyPermitted(Closure closure) {
        String text = FanoutException.oneLine(closure.text());
        return Outcome.failed(new FanoutException(
                "RabbitMQ refuses a routing key (" + text + "): extend the user's topic permissions",
                new OutageException(text, closure.signal())));
    }

    private Outcome unexplained(Message message, String text, ShutdownSignalException signal) {
        String header = message.decodedHeader();
        if (header != null) {
            return Outcome.park("RabbitMQ cannot decode the header " + header + " (" + text
                    + "): discard the event, and append it without that header");
        }
        // A wrapped outage leaves the decision to the engine, which parks the entity if others succeed.
        return Outcome.failed(new FanoutException(
                "cannot publish a message to " + target() + " (" + text + "): find the cause in the broker's log",
                new OutageException(text, signal)));
    }

    Outcome nacked(Message message) {
        return outage(
                "a queue rejected a message of the type " + message.properties().getType(),
                "drain the queue or raise its length limit, and check that it is running",
                null);
    }

    Outcome blocked(String reason) {
        return outage("the broker blocks publishers: " + reason, "clear the broker's memory or disk alarm", null);
    }

    Outcome sinkClosed() {
        return outage("the sink is closed", "close Fanout first", null);
    }

    /** Returns the outage for an exception of the client. */
    Outcome of(Throwable failure) {
        Throwable root = failure;
        for (Throwable cause : CauseChain.of(failure)) {
            switch (cause) {
                case CertificateException _ -> {
                    return outage(
                            String.valueOf(cause.getMessage()),
                            "check the broker's certificate against the trust store and the host name",
                            failure);
                }
                case SSLPeerUnverifiedException _ -> {
                    return outage(
                            String.valueOf(cause.getMessage()),
                            "call useSslProtocol(SSLContext) and enableHostnameVerification() on the factory. In Spring Boot,"
                                    + " keep spring.rabbitmq.ssl.validate-server-certificate and verify-hostname true, and use"
                                    + " trust-store instead of bundle",
                            failure);
                }
                case PossibleAuthenticationFailureException _ -> {
                    return outage(String.valueOf(cause.getMessage()), "correct the credentials", failure);
                }
                case ShutdownSignalException signal
                when signal.getReason() instanceof AMQP.Channel.Close close -> {
                    return outage(close.getReplyText(), remedy(close.getReplyCode()), failure);
                }
                case ShutdownSignalException signal
                when signal.getReason() instanceof AMQP.Connection.Close close -> {
                    return outage(close.getReplyText(), remedy(close.getReplyCode()), failure);
                }
                default -> root = cause;
            }
        }
        return outage(root.toString(), CHECK_BROKER, failure);
    }

    private static String remedy(int replyCode) {
        return switch (replyCode) {
            case AMQP.NOT_FOUND -> "declare the exchange";
            case AMQP.ACCESS_REFUSED -> "allow the user to write to the exchange";
            case AMQP.NOT_ALLOWED -> "check that the virtual host exists and admits the user";
            default -> CHECK_BROKER;
        };
    }

    private Outcome outage(String reason, String remedy, @Nullable Throwable cause) {
        return Outcome.failed(
                new OutageException("cannot publish to " + target() + " (" + reason + "): " + remedy, cause));
    }

    private String target() {
        return exchange.isEmpty() ? "RabbitMQ's default exchange" : "the RabbitMQ exchange " + exchange;
    }
}
