// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdkcatalog;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;

/**
 * Looks up which versions an index holds, id by id: in each segment's dictionary, since a search for each event would cost more than
 * writing it. For use by one thread.
 */
final class Versions {

    private record Segment(LeafReader reader, TermsEnum ids) {}

    private final List<Segment> segments = new ArrayList<>();

    Versions(IndexReader index) throws IOException {
        for (LeafReaderContext leaf : index.leaves()) {
            segments.add(new Segment(
                    leaf.reader(),
                    Terms.getTerms(leaf.reader(), AssetDocument.ID).iterator()));
        }
    }

    /** The version of an asset, 0 for none. */
    long of(String id) throws IOException {
        BytesRef key = new BytesRef(id);
        for (Segment segment : segments) {
            if (!segment.ids().seekExact(key)) {
                continue;
            }
            Bits live = segment.reader().getLiveDocs();
            PostingsEnum documents = segment.ids().postings(null, PostingsEnum.NONE);
            while (documents.nextDoc() != PostingsEnum.NO_MORE_DOCS) {
                if (live == null || live.get(documents.docID())) {
                    return AssetDocument.version(segment.reader(), documents.docID());
                }
            }
        }
        return 0;
    }
}
