package dev.muster.entityapi.codec;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A class that is encoded like a record without being one: a Kotlin data class or object, or a bean. Unlike those of a
 * record, its components can have defaults. Thread safe.
 */
interface RecordLikeClass {
    /**
     * Returns the cached description of a class.
     *
     * @throws IllegalArgumentException if the class cannot be encoded
     */
    static RecordLikeClass of(Class<?> type) {
        return BeanClass.isBean(type) ? BeanClass.of(type) : KotlinClass.of(type);
    }

    List<Component> components();

    boolean hasDefault(int index);

    /**
     * Creates an instance.
     *
     * @param arguments one for each component
     * @param omitted the indexes of components that take their default; their arguments are ignored
     */
    Object create(@Nullable Object[] arguments, BitSet omitted) throws ReflectiveOperationException;

    /** Returns whether a component that has a default would get its present value if it were omitted. */
    default boolean isDefault(Object owner, int index) {
        List<Component> components = components();
        @Nullable Object[] arguments = new Object[components.size()];
        Arrays.setAll(arguments, other -> components.get(other).readValue(owner));
        BitSet omitted = new BitSet();
        omitted.set(index);
        try {
            return Objects.deepEquals(arguments[index], components.get(index).readValue(create(arguments, omitted)));
        } catch (ReflectiveOperationException rejectedByConstructor) {
            return false;
        }
    }
}
