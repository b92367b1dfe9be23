package dev.muster.entityapi.codec;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedArrayType;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.AnnotatedWildcardType;
import java.lang.reflect.TypeVariable;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Which parts of a declared type accept null: those with a {@code @Nullable} annotation in Java, or a question mark in
 * Kotlin.
 *
 * @param arguments the type arguments, or the element type of an array
 * @param typeParameter the index of the enclosing class's type parameter that this type is, or -1
 */
record Nullability(boolean isNullable, List<Nullability> arguments, int typeParameter) {
    /** A type that does not accept null anywhere. */
    static final Nullability NONE = new Nullability(false, List.of(), -1);

    /** Reads the annotations of a type in a Java declaration. */
    static Nullability of(AnnotatedType type) {
        AnnotatedType[] arguments = {};
        if (type instanceof AnnotatedWildcardType wildcard && wildcard.getAnnotatedUpperBounds().length == 1) {
            return of(wildcard.getAnnotatedUpperBounds()[0]);
        } else if (type instanceof AnnotatedParameterizedType generic) {
            arguments = generic.getAnnotatedActualTypeArguments();
        } else if (type instanceof AnnotatedArrayType array) {
            arguments = new AnnotatedType[] {array.getAnnotatedGenericComponentType()};
        }
        return new Nullability(
                hasNullable(type.getAnnotations()),
                Arrays.stream(arguments).map(Nullability::of).toList(),
                type.getType() instanceof TypeVariable<?> variable
                        ? List.of(variable.getGenericDeclaration().getTypeParameters())
                                .indexOf(variable)
                        : -1);
    }

    /** Accepts the annotation of any library. */
    static boolean hasNullable(Annotation[] annotations) {
        return Arrays.stream(annotations)
                .anyMatch(annotation ->
                        annotation.annotationType().getSimpleName().equals("Nullable"));
    }

    /** Replaces type parameters with the arguments of the enclosing type. */
    Nullability resolve(Nullability owner) {
        if (typeParameter < 0) {
            return new Nullability(
                    isNullable,
                    arguments.stream().map(argument -> argument.resolve(owner)).toList(),
                    -1);
        }
        Nullability argument = typeParameter < owner.arguments.size() ? owner.arguments.get(typeParameter) : NONE;
        return new Nullability(isNullable || argument.isNullable, argument.arguments, -1);
    }

    /** Returns an array's or collection's element, a map's value or an optional's content. */
    Nullability content() {
        return arguments.isEmpty() ? NONE : arguments.get(arguments.size() - 1);
    }

    /** Returns a text such as {@code <,?>} that shows the nullable arguments; empty if there are none. */
    String describeArguments() {
        String text = arguments.stream()
                .map(argument -> argument.describeArguments() + (argument.isNullable ? "?" : ""))
                .collect(Collectors.joining(",", "<", ">"));
        return text.contains("?") ? text : "";
    }
}
