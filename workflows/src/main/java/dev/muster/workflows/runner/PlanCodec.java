package dev.muster.workflows.runner;

import dev.muster.entityapi.client.PlanTypes;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.sharding.UnserializableMessage;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a plan without the rest of its workflow's state, which is usually much larger. Every step that changes the
 * plan has to copy and check it. Thread safe.
 */
final class PlanCodec {
    private final TypeCodec codec;
    private final boolean isMutable;

    /** Gives a plan the name and the nesting depth that it has in a workflow's state. */
    record Holder<P>(@Nullable P plan) {}

    PlanCodec(Class<?> workflowClass) {
        this.codec = TypeCodec.of(
                WireCodec.typeFactory().constructParametricType(Holder.class, PlanTypes.of(workflowClass)),
                "the plan of " + workflowClass.getSimpleName());
        this.isMutable = codec.isMutable();
    }

    /**
     * Encodes a plan.
     *
     * @throws UnserializableMessage if it cannot be encoded, or would not be read back whole
     */
    byte[] encode(Object plan) {
        return codec.encodeForStorage(new Holder<>(plan)).bytes();
    }

    boolean isMutable() {
        return isMutable;
    }

    /** Encodes a plan that is known to be readable. */
    byte[] encodeUnchecked(@Nullable Object plan) {
        return codec.encode(new Holder<>(plan)).bytes();
    }

    /** Decodes the result of {@link #encode}, or the initial plan of an encoded state. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // The bytes come from a plan of this workflow.
    <P> P decode(byte[] encoded) {
        P plan = ((Holder<P>) Objects.requireNonNull(codec.decode(new Cbor(encoded)))).plan();
        if (plan == null) {
            throw new UnserializableMessage("the plan of a workflow must not be null");
        }
        return plan;
    }
}
