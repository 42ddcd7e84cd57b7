// SPDX-License-Identifier: Apache-2.0
package com.example.orders;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.stereotype.Component;

@Component
class Mailer {
    final List<String> recipients = new CopyOnWriteArrayList<>();

    void send(String customer) {
        recipients.add(customer);
    }
}
