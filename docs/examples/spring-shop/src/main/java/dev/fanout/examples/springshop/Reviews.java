// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.examples.springshop.Orders.OrderPlaced;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.time.Duration;
import java.time.Instant;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Mails each customer again after three days. The timer is stored in PostgreSQL, so it survives restarts. */
@Service
class Reviews {

    private final EventAppender appender;
    private final Mailer mailer;

    Reviews(EventAppender appender, Mailer mailer) {
        this.appender = appender;
        this.mailer = mailer;
    }

    // snippet: readme-timer
    @FanoutEvent(type = "review.due", entity = "order", id = "id")
    record ReviewDue(String id, String email) {}

    @FanoutHandler("schedule-review")
    @Transactional
    void scheduleReview(OrderPlaced order) {
        Instant due = Instant.now().plus(Duration.ofDays(3));
        appender.schedule("review/" + order.id(), due, new ReviewDue(order.id(), order.email()));
    }
    // end

    @FanoutHandler("ask-for-review")
    void ask(ReviewDue review) {
        mailer.send(review.email());
    }
}
