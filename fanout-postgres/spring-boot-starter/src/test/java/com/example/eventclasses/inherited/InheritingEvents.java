// SPDX-License-Identifier: Apache-2.0
package com.example.eventclasses.inherited;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application whose subclasses only inherit the annotation. */
@AutoConfigurationPackage
public class InheritingEvents {

    @FanoutEvent(type = "payment.made", entity = "order", id = "id")
    public static class Payment {
        public String id = "1";
    }

    public static class CardPayment extends Payment {
        public String card = "4242";
    }

    @FanoutEvent(type = "refund.made", entity = "order", id = "id")
    public static class Refund {
        public String id = "1";
    }

    public static class AuditedRefund extends Refund {
        @JsonIgnore
        public String auditor = "ada";
    }

    @FanoutEvent(type = "parcel.sent", entity = "order", id = "id")
    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    public static class Parcel {
        public String id = "1";
    }

    public static class Pallet extends Parcel {
        public int kilograms = 300;
    }

    @FanoutEvent(type = "note.added", entity = "order", id = "id")
    public abstract static class Note {}

    public static class Remark extends Note {
        public String id = "1";
    }

    public interface Reviewed {}

    @FanoutEvent(type = "order.reviewed", entity = "order", id = "id")
    public record Review(String id) implements Reviewed {}
}
