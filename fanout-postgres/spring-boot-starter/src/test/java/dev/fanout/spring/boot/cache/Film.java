// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.cache;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.HashSet;
import java.util.Set;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;

/** An entity whose state, collection and natural id are cached. */
@Entity
@Cache(usage = CacheConcurrencyStrategy.READ_WRITE, region = "films")
@NaturalIdCache(region = "codes")
class Film {

    @Id
    long id;

    @NaturalId
    String code;

    String title;

    @ElementCollection
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE, region = "tags")
    Set<String> tags = new HashSet<>();
}
