// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;

/** Classifies the end of a channel or connection by the broker's reply. One reply code can have several causes. */
record Closure(Kind kind, String text, ShutdownSignalException signal) {

    enum Kind {
        TOO_LARGE,
        FORBIDDEN_KEY,
        INVALID_MESSAGE,
        /** Either a message or the broker is at fault. */
        UNEXPLAINED,
        OUTAGE
    }

    static Closure of(ShutdownSignalException signal) {
        if (signal.getReason() instanceof AMQP.Channel.Close close) {
            return new Closure(kindOf(close.getReplyCode(), close.getReplyText()), close.getReplyText(), signal);
        }
        if (signal.getReason() instanceof AMQP.Connection.Close close) {
            return new Closure(kindOf(close.getReplyCode(), close.getReplyText()), close.getReplyText(), signal);
        }
        return new Closure(Kind.OUTAGE, "", signal);
    }

    static Kind kindOf(int code, String text) {
        return switch (code) {
            case AMQP.CONTENT_TOO_LARGE -> Kind.TOO_LARGE;
            case AMQP.PRECONDITION_FAILED -> failedPrecondition(text);
            case AMQP.ACCESS_REFUSED -> refusedAccess(text);
            case AMQP.INTERNAL_ERROR, AMQP.FRAME_ERROR, AMQP.SYNTAX_ERROR -> Kind.UNEXPLAINED;
            // Includes a missing exchange, a shutdown, and RESOURCE_ERROR for a stream that is unavailable.
            default -> Kind.OUTAGE;
        };
    }

    private static Kind failedPrecondition(String text) {
        if (text.contains("- message size")) {
            return Kind.TOO_LARGE;
        }
        if (text.contains("- invalid message")) {
            return Kind.INVALID_MESSAGE;
        }
        // The plugin that provides the exchange's type is disabled.
        return text.contains("- Cannot route message") ? Kind.OUTAGE : Kind.UNEXPLAINED;
    }

    private static Kind refusedAccess(String text) {
        if (!text.contains("access to topic") || text.contains("returned an error")) {
            return Kind.OUTAGE;
        }
        // The broker shortens a reply to 255 bytes, which can hide the error of an authorization backend.
        return text.endsWith("...") ? Kind.UNEXPLAINED : Kind.FORBIDDEN_KEY;
    }
}
