package dev.muster.entities.foundation.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.RequestFingerprint.Hash;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.sharding.RequestContext;
import org.junit.jupiter.api.Test;

class RequestFingerprintTest {
    private static final Hash BODY = new Hash(1, 10);
    private static final Hash VALUE = new Hash(1, 20);
    private static final long ORDER = RequestFingerprint.hashSender("Order", "o1");
    private static final RequestFingerprint OWN_WORK = fromJava(2).withSender(ORDER);
    private static final RequestFingerprint FOR_ANN =
            fromJava(RequestFingerprint.hashContext(RequestContext.of("user", "ann")));

    private static RequestFingerprint inAnnsContext(Hash body) {
        return new RequestFingerprint(body, VALUE)
                .withSeparateContext(RequestFingerprint.hashContext(RequestContext.of("user", "ann")));
    }

    /** The version and the context 2 are the stored form of an entity's own work. */
    private static RequestFingerprint fromJava(long context) {
        return new RequestFingerprint(new Hash(0x8000_0001, context), VALUE);
    }

    private static RequestFingerprint storedByOldHost(RequestFingerprint sent) {
        return sent.withPrincipal(RequestFingerprint.UNKNOWN)
                .withSender(RequestFingerprint.UNKNOWN)
                .withSeparateContext(RequestFingerprint.UNKNOWN);
    }

    private static RequestFingerprint storedByNewHost(RequestFingerprint sent) {
        FrameWriter out = new FrameWriter(1);
        sent.write(out);
        return RequestFingerprint.read(new FrameReader(out.finish(), 1));
    }

    @Test
    void an_entity_resumes_a_request_that_a_host_of_439c92586_has_stored() {
        RequestFingerprint stored = storedByOldHost(FOR_ANN.withSender(ORDER));

        assertThat(OWN_WORK.hasOtherCallerThan(stored)).isFalse();
        assertThat(OWN_WORK.hasOtherCallerThan(storedByNewHost(stored))).isFalse();
    }

    @Test
    void an_entity_repeats_in_a_context_its_own_work_that_a_host_of_439c92586_has_stored() {
        assertThat(FOR_ANN.withSender(ORDER).hasOtherCallerThan(storedByOldHost(OWN_WORK)))
                .isFalse();
    }

    @Test
    void own_work_and_the_request_of_a_caller_that_is_no_entity_do_not_match() {
        RequestFingerprint fromRoute = FOR_ANN.withoutSendingEntity();

        assertThat(OWN_WORK.hasOtherCallerThan(storedByNewHost(fromRoute))).isTrue();
        assertThat(fromRoute.hasOtherCallerThan(storedByOldHost(OWN_WORK))).isTrue();
    }

    @Test
    void own_work_does_not_match_the_request_of_a_principal() {
        RequestFingerprint first = FOR_ANN.withPrincipal(RequestFingerprint.hashPrincipal("ann"));

        assertThat(OWN_WORK.hasOtherCallerThan(storedByNewHost(first))).isTrue();
    }

    @Test
    void a_principal_can_retry_a_start_from_java_but_not_an_anonymous_call() {
        RequestFingerprint retry = inAnnsContext(BODY).withPrincipal(RequestFingerprint.hashPrincipal("ann"));

        assertThat(retry.hasOtherCallerThan(inAnnsContext(VALUE))).isFalse();
        assertThat(retry.hasOtherCallerThan(inAnnsContext(BODY))).isTrue();
    }
}
