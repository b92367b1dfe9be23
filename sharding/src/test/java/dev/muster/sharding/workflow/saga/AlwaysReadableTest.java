package dev.muster.sharding.workflow.saga;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.marker.AlwaysReadable;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AlwaysReadableTest {
    private final List<Type> markedRecords = new ArrayList<>();
    private final List<Type> partsThatNeedChecks = new ArrayList<>();

    @Test
    void the_unchecked_parts_of_a_workflow_state_contain_no_sets_maps_or_application_values() {
        visit(WorkflowState.class, false);

        assertThat(markedRecords).contains(SagaProgress.class, SagaHistory.class, RouteState.class);
        assertThat(partsThatNeedChecks).isEmpty();
    }

    private void visit(Type type, boolean isUnchecked) {
        if (type instanceof ParameterizedType container) {
            if (isUnchecked && container.getRawType() != List.class) {
                partsThatNeedChecks.add(type);
            }
            for (Type argument : container.getActualTypeArguments()) {
                visit(argument, isUnchecked);
            }
        } else if (type instanceof Class<?> raw && raw.isRecord()) {
            boolean isMarked = raw.isAnnotationPresent(AlwaysReadable.class);
            if (isMarked) {
                markedRecords.add(raw);
            }
            for (RecordComponent component : raw.getRecordComponents()) {
                visit(component.getGenericType(), isUnchecked || isMarked);
            }
        } else if (isUnchecked && !isScalar(type)) {
            partsThatNeedChecks.add(type);
        }
    }

    private static boolean isScalar(Type type) {
        return type instanceof Class<?> raw
                && (raw.isPrimitive() || raw.isEnum() || raw == String.class || raw == byte[].class);
    }
}
