// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.documents;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.ArrayList;
import java.util.List;

/** An entity with a lazy collection. Hibernate creates its tables. */
@Entity
class Book {

    @Id
    long id;

    String title;

    @ElementCollection
    List<String> tags = new ArrayList<>();
}
