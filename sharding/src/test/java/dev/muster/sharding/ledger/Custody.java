package dev.muster.sharding.ledger;

import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.cluster.transport.StreamBatch;
import dev.muster.sharding.cluster.transport.StreamItem;
import dev.muster.sharding.cluster.transport.StreamItemCodec;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds out from the batches on the network which node had a tell last. They are decoded only when one is missing. */
final class Custody {
    private static final CBORMapper CBOR = new CBORMapper();

    private final Queue<Hop> undecoded = new ArrayDeque<>();
    private final Map<Integer, Hop> lastHops = new HashMap<>();

    record Hop(RoutedNode from, RoutedNode to, StreamBatch batch, long sentNanos) {}

    void onSent(RoutedNode from, RoutedNode to, StreamBatch batch, long nowNanos) {
        undecoded.add(new Hop(from, to, batch, nowNanos));
    }

    RoutedNode lastHolderOf(LedgerEntry tell) {
        for (Hop hop = undecoded.poll(); hop != null; hop = undecoded.poll()) {
            for (Object item : itemsOf(hop.batch())) {
                Integer id = tellIn(item);
                if (id != null) {
                    lastHops.put(id, hop);
                }
            }
        }
        Hop last = lastHops.get(tell.id);
        return last == null ? tell.origin.node() : last.to();
    }

    static String describe(StreamBatch batch) {
        return itemsOf(batch).stream()
                .map(item -> tellIn(item) == null
                        ? item.toString()
                        : item.getClass().getSimpleName() + " #" + tellIn(item) + " ")
                .toList()
                .toString();
    }

    private static @Nullable Integer tellIn(Object item) {
        if (item instanceof StreamItem.HandedBack returned && returned.isTell()) {
            return tellIn(returned.delivery());
        }
        return item instanceof RequestDelivery delivery && delivery.key() == null
                ? idIn((EncodedValue) delivery.request())
                : null;
    }

    static int idIn(EncodedValue value) {
        try {
            return CBOR.readTree(value.cbor().bytes()).elements().next().asInt();
        } catch (IOException malformed) {
            throw new AssertionError(malformed);
        }
    }

    /** The codec's handler has a method for each kind of item, and all of them are treated alike. */
    private static List<Object> itemsOf(StreamBatch batch) {
        List<Object> items = new ArrayList<>();
        Object collector = Proxy.newProxyInstance(
                Custody.class.getClassLoader(),
                new Class<?>[] {StreamItemCodec.Handler.class},
                (proxy, method, arguments) -> items.add(Stream.of(arguments)
                        .filter(Record.class::isInstance)
                        .findFirst()
                        .orElseThrow()));
        StreamItemCodec.read(batch.items(), (StreamItemCodec.Handler) collector);
        return items;
    }
}
