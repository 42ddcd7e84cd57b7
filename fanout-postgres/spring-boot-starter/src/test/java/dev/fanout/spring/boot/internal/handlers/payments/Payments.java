// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.payments;

import dev.fanout.spring.boot.FanoutEvent;

/** Event classes with concrete base classes, in a package of their own as in a shared library. */
public final class Payments {

    private Payments() {}

    @FanoutEvent(type = "payment.made", entity = "order", id = "id")
    public static class Payment {
        public String id = "1";
    }

    public interface Audited {}

    @FanoutEvent(type = "payment.wired", entity = "order", id = "id")
    public static class Wire extends Payment implements Audited {}

    @FanoutEvent(type = "payment.wired-abroad", entity = "order", id = "id")
    public static class ForeignWire extends Wire {}

    @FanoutEvent(type = "payment.charged", entity = "order", id = "id")
    public abstract static class Card extends Payment {}

    public static class Visa extends Card {}

    public static class Notice {
        public String id = "1";
    }

    @FanoutEvent(type = "notice.sent", entity = "order", id = "id")
    public static class Reminder extends Notice {}

    @FanoutEvent(type = "refund.made", entity = "refund", id = "id")
    public static class Refund {
        public String id = "1";
    }

    @FanoutEvent(type = "voucher.issued", entity = "voucher", id = "id")
    public static class Voucher extends Refund {}
}
