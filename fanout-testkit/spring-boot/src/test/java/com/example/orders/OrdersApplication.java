// SPDX-License-Identifier: Apache-2.0
package com.example.orders;

import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The application of the examples in handlers.md. */
@SpringBootApplication
class OrdersApplication {}
