package dev.muster.sharding;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.typesafe.config.Config;
import dev.muster.entities.storage.StoredEvent;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.journal.inmem.InmemJournal;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;
import scala.runtime.BoxedUnit;
import scala.util.Failure;
import scala.util.Try;

/**
 * Pekko's in-memory journal, with switches that fail writes as a fenced journal does. As in Muster's stores, deleting
 * beyond the highest sequence number advances that number.
 */
public final class FencingJournal extends InmemJournal {
    static final AtomicBoolean FENCED = new AtomicBoolean();

    /** A write is always rejected if one of its events contains this text. */
    static final String REFUSED_TEXT = "too large for this journal";

    static final AtomicBoolean UNREADABLE = new AtomicBoolean();
    static final AtomicBoolean REFUSING = new AtomicBoolean();

    /** The journal acknowledges a write only after this future completes. */
    static final AtomicReference<CompletableFuture<Void>> GATE =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    private final Map<String, Long> ends = new ConcurrentHashMap<>();

    public FencingJournal(Config config) {
        super(config);
    }

    @Override
    public Future<Object> asyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        return UNREADABLE.get()
                ? Futures.failed(new IllegalStateException("disk unreadable"))
                : FutureConverters.asScala(
                        FutureConverters.asJava(super.asyncReadHighestSequenceNr(persistenceId, fromSequenceNr))
                                .thenApply(highest -> Math.max((long) highest, ends.getOrDefault(persistenceId, 0L))));
    }

    @Override
    public Future<BoxedUnit> asyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        if (FENCED.get()) {
            return Futures.failed(new IllegalStateException("another node has taken over"));
        }
        // The superclass visits every sequence number, and each erasure skips a million of them.
        CollectionConverters.asJava(read(persistenceId, 0, toSequenceNr, Long.MAX_VALUE))
                .forEach(entry -> delete(persistenceId, entry._1().sequenceNr()));
        ends.merge(persistenceId, toSequenceNr, Math::max);
        return FutureConverters.asScala(GATE.get().thenApply(open -> BoxedUnit.UNIT));
    }

    private static boolean containsRefusedText(Seq<AtomicWrite> writes) {
        return CollectionConverters.asJava(writes).stream()
                .flatMap(write -> CollectionConverters.asJava(write.payload()).stream())
                .anyMatch(entry -> entry.payload() instanceof StoredEvent stored
                        && new String(stored.event().cbor().bytes(), ISO_8859_1).contains(REFUSED_TEXT));
    }

    @Override
    public Future<Seq<Try<BoxedUnit>>> asyncWriteMessages(Seq<AtomicWrite> messages) {
        if (REFUSING.get() || containsRefusedText(messages)) {
            Try<BoxedUnit> refusal = new Failure<>(new IllegalStateException("not like this"));
            return Futures.successful(
                    CollectionConverters.asScala(List.of(refusal)).toList());
        }
        if (FENCED.get()) {
            return Futures.failed(new IllegalStateException("another node has taken over"));
        }
        CompletionStage<Seq<Try<BoxedUnit>>> write = FutureConverters.asJava(super.asyncWriteMessages(messages));
        return FutureConverters.asScala(GATE.get().thenCombine(write, (open, written) -> written));
    }
}
