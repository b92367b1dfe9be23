package dev.muster.sharding.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.RequestContext;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StreamItemCodecTest {
    /** Has 5 as its correlation id and as its remaining time. */
    private static final ReplyTo CALLER = (ReplyTo) Proxy.newProxyInstance(
            ReplyTo.class.getClassLoader(), new Class<?>[] {ReplyTo.class}, (proxy, method, arguments) -> 5L);

    private static final RequestDelivery ASK = new RequestDelivery("Cart", "c", SettlementQueryKey.NO_REQUEST, CALLER);

    @Test
    void an_ask_tells_its_receiver_whether_it_is_a_query() {
        assertThat(transmit(ASK).isQuery()).isFalse();
        assertThat(transmit(ASK.withPurpose(RequestDelivery.Purpose.QUERY)).isQuery())
                .isTrue();
    }

    @Test
    void a_tell_takes_an_optional_extension_of_a_newer_release_along() {
        Extensions newer = Extensions.of(Extension.optional(99, out -> out.writeString("new")));
        RequestDelivery tell = ASK.withReplyTo(ReplyTo.IGNORE).withSkipped(newer);

        RequestDelivery received = transmit(tell.withContext(RequestContext.of("user", "ann")));

        assertThat(received.withReplyTo(ReplyTo.IGNORE).skipped()).isEqualTo(newer);
        assertThat(received.context()).isEqualTo(RequestContext.of("user", "ann"));
    }

    @Test
    void a_request_with_an_unknown_required_extension_is_refused_and_the_next_one_is_handled() {
        FrameWriter batch = new FrameWriter(StreamItemCodec.VERSION);
        for (RequestDelivery request :
                List.of(ASK.withSkipped(Extensions.of(Extension.required(99, out -> {}))), ASK)) {
            batch.writeBytes(StreamItemCodec.write(new StreamItem.Request(1, 1, request), null)
                    .bytes());
        }
        List<String> calls = new ArrayList<>();
        StreamItemCodec.Handler handler = (StreamItemCodec.Handler) Proxy.newProxyInstance(
                StreamItemCodec.class.getClassLoader(),
                new Class<?>[] {StreamItemCodec.Handler.class},
                (proxy, method, arguments) -> calls.add(method.getName()));

        StreamItemCodec.read(new Cbor(batch.finish()), handler);

        assertThat(calls).containsExactly("onUnknownKind", "onRequest");
    }

    @Test
    void the_mark_of_a_pipe_result_survives_a_hand_back() {
        RequestDelivery tell = ASK.withReplyTo(ReplyTo.IGNORE);
        RequestDelivery result = tell.withPurpose(new RequestDelivery.PipeResult(-7, 9));
        List<StreamItem.HandedBack> returned = new ArrayList<>();
        StreamItemCodec.Handler handler = (StreamItemCodec.Handler) Proxy.newProxyInstance(
                StreamItemCodec.class.getClassLoader(),
                new Class<?>[] {StreamItemCodec.Handler.class},
                (proxy, method, arguments) -> returned.add((StreamItem.HandedBack) arguments[0]));

        StreamItemCodec.readReassembled(
                StreamItemCodec.write(new StreamItem.HandedBack(1, 1, result, 0), null), handler);

        assertThat(returned.get(0).delivery().purpose()).isEqualTo(result.purpose());
        assertThat(transmit(result).purpose()).isEqualTo(result.purpose());
        assertThat(transmit(tell).isPipeResult()).isFalse();
    }

    private static RequestDelivery transmit(RequestDelivery delivery) {
        List<RequestDelivery> received = new ArrayList<>();
        StreamItemCodec.Handler handler = (StreamItemCodec.Handler) Proxy.newProxyInstance(
                StreamItemCodec.class.getClassLoader(),
                new Class<?>[] {StreamItemCodec.Handler.class},
                (proxy, method, arguments) -> received.add((RequestDelivery) arguments[2]));
        StreamItemCodec.readReassembled(StreamItemCodec.write(new StreamItem.Request(1, 1, delivery), null), handler);
        return received.get(0);
    }
}
