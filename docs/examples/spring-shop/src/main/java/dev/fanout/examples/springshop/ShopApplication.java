// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The shop. {@code application.yaml} enables the console. */
@SpringBootApplication
public class ShopApplication {

    /**
     * Runs the shop on the database that {@code spring.datasource.url} names.
     *
     * @param args Spring Boot's command-line arguments
     */
    static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }
}
