// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Recorder;

/** The classes of one handler in several releases. The properties {@code mail.name} and {@code mail.former} rename it. */
final class Mails {

    static final String NAME = "mail";

    private static final String CURRENT = "${mail.name:mail}";
    private static final String FORMER = "${mail.former:}";

    private Mails() {}

    static class Orders extends Recorder {
        Orders() {
            super(NAME, Order.class);
        }

        @FanoutHandler(value = CURRENT, renamedFrom = FORMER)
        void on(Order event) {
            received.add(event);
        }
    }

    static class MovedOrders extends Recorder {
        MovedOrders() {
            super(NAME, Order.class);
        }

        @FanoutHandler(value = CURRENT, renamedFrom = FORMER)
        void send(Order event) {
            received.add(event);
        }
    }

    static class Customers extends Recorder {
        Customers() {
            super(NAME, Customer.class);
        }

        @FanoutHandler(value = CURRENT, renamedFrom = FORMER)
        void on(Customer event) {
            received.add(event);
        }
    }

    static class MovedCustomers extends Recorder {
        MovedCustomers() {
            super(NAME, Customer.class);
        }

        @FanoutHandler(value = CURRENT, renamedFrom = FORMER)
        void send(Customer event) {
            received.add(event);
        }
    }

    static class Merged extends Recorder {
        Merged() {
            super(NAME, Order.class, Customer.class);
        }

        @FanoutHandler(value = CURRENT, renamedFrom = FORMER)
        void on(Order event) {
            received.add(event);
        }

        @FanoutHandler(value = CURRENT, renamedFrom = FORMER)
        void on(Customer event) {
            received.add(event);
        }
    }
}
