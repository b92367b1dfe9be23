package dev.muster.entityapi.client;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.sharding.Workflow;

/** Finds the type of the plan with which a caller starts a workflow. */
public final class PlanTypes {
    private PlanTypes() {}

    public static JavaType of(Class<?> workflowClass) {
        return WireCodec.typeFactory().constructType(workflowClass).findTypeParameters(Workflow.class)[1];
    }
}
