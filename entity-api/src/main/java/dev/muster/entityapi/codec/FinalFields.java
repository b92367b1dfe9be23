package dev.muster.entityapi.codec;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Map;

/** Finds beans that cannot be restored because the JVM denies the mutation of final fields (JEP 500). */
final class FinalFields {
    private FinalFields() {}

    /** Skips the fields that get their value from the creator or the builder, and containers that are refilled. */
    static void requireRestorable(BeanProperties bean, BeanProperties.Property property) {
        Field field = property.field();
        if (field == null || !Modifier.isFinal(field.getModifiers()) || property.isParameter()) {
            return;
        }
        boolean isContainer =
                Collection.class.isAssignableFrom(field.getType()) || Map.class.isAssignableFrom(field.getType());
        boolean needsNoAssignment = bean.buildMethod() == null
                ? isContainer && bean.creator().getParameterCount() == 0
                : property.mutator() != null;
        if (!needsNoAssignment) {
            requireAssignable(field);
        }
    }

    /** Throws no {@link IllegalArgumentException}, which would only exclude the bean from another bean's stored fields. */
    static void requireAssignable(Field field) {
        try {
            MethodHandle unused = MethodHandles.lookup().unreflectSetter(field);
        } catch (IllegalAccessException denied) {
            Module own = FinalFields.class.getModule();
            throw new IllegalStateException(
                    "Cannot restore the final field "
                            + field.getDeclaringClass().getName() + "." + field.getName()
                            + ", because the JVM denies its mutation; remove final, or start Java with"
                            + " --enable-final-field-mutation=" + (own.isNamed() ? own.getName() : "ALL-UNNAMED"),
                    denied);
        }
    }
}
