package dev.muster.api;

import dev.muster.membership.marker.Internal;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists the public API, one line per signature: the public types of the given packages, the given types, the types that
 * their signatures refer to, and all their public and protected members. Details that may change, such as declaration
 * order and {@code synchronized}, are left out, as are members marked {@link Internal}.
 *
 * <p>A record or a sealed type also has one line for its <em>shape</em>: all of its components in order, or all of its
 * permitted classes. Record patterns and exhaustive switches depend on the whole list, so even an addition breaks them.
 */
final class PublicApi {
    private static final String OURS = "dev.muster.";
    private static final String COMPONENTS = "has components ";
    private static final String PERMITS = "permits ";
    private static final Set<String> NO_MATTER = Set.of(
            "public", "default", "synchronized", "native", "strictfp", "transient", "volatile", "sealed", "non-sealed");

    private final Set<Class<?>> known = new HashSet<>();
    private final Deque<Class<?>> unread = new ArrayDeque<>();

    private PublicApi() {}

    /**
     * Returns the signatures of the given types and packages and of the types they refer to. Each line starts with the
     * name of its type.
     */
    static SortedSet<String> of(List<String> names) {
        return ofTypes(Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(Path::of)
                .filter(entry -> Files.exists(entry) && !entry.endsWith("test-classes"))
                .flatMap(entry -> classNamesIn(entry).stream())
                .filter(name -> names.contains(name) || names.contains(name.substring(0, name.lastIndexOf('.'))))
                .<Class<?>>map(PublicApi::load)
                .filter(type -> !type.isAnonymousClass() && !type.isLocalClass() && isOpen(type))
                .toList());
    }

    /** Returns the signatures of the given types and of the types they refer to. */
    static SortedSet<String> ofTypes(List<Class<?>> types) {
        PublicApi api = new PublicApi();
        types.forEach(api::add);
        SortedSet<String> lines = new TreeSet<>();
        while (!api.unread.isEmpty()) {
            Class<?> type = api.unread.remove();
            api.signatures(type).forEach(signature -> lines.add(type.getName() + ": " + text(signature)));
        }
        return lines;
    }

    static String typeOf(String line) {
        return line.split(": ", 2)[0];
    }

    static boolean isShape(String line) {
        return line.contains(": " + COMPONENTS) || line.contains(": " + PERMITS);
    }

    /** Returns the names of Muster's classes in a jar or a directory. */
    private static List<String> classNamesIn(Path entry) {
        try (FileSystem jar = Files.isDirectory(entry) ? null : FileSystems.newFileSystem(entry)) {
            Path root = jar == null ? entry : jar.getPath("/");
            if (!Files.exists(root.resolve("dev/muster"))) {
                return List.of();
            }
            try (Stream<Path> files = Files.walk(root.resolve("dev/muster"))) {
                return files.map(file -> root.relativize(file).toString().replaceAll("[/\\\\]", "."))
                        .filter(name -> name.endsWith(".class"))
                        .map(name -> name.substring(0, name.lastIndexOf('.')))
                        .toList();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Class<?> load(String name) {
        try {
            return Class.forName(name, false, PublicApi.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new AssertionError(name + " is on the class path but cannot be loaded", e);
        }
    }

    private List<String> signatures(Class<?> type) {
        List<String> signatures = new ArrayList<>(List.of(type.toGenericString()));
        Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .filter(parent -> !parent.equals(Object.class) && isUsable(raw(parent)))
                .peek(this::name)
                .forEach(parent -> signatures.add("is a " + parent.getTypeName()));
        for (Class<?> holder = type; holder != null && isListedWith(holder, type); holder = holder.getSuperclass()) {
            String inherited = holder.getName() + ".";
            members(holder, type)
                    .peek(this::nameAll)
                    .map(PublicApi::signature)
                    .forEach(signature -> signatures.add(signature.replace(inherited, "")));
        }
        if (type.isRecord()) {
            signatures.add(componentsOf(type));
        }
        // The compiler seals an enum whose constants have bodies, but no program can name those classes.
        if (type.isSealed() && !type.isEnum()) {
            Stream.of(type.getPermittedSubclasses()).forEach(this::name);
            signatures.add(permittedClassesOf(type));
        }
        return signatures;
    }

    private static String componentsOf(Class<?> type) {
        return Stream.of(type.getRecordComponents())
                .map(component -> component.getGenericType().getTypeName() + " " + component.getName())
                .collect(Collectors.joining(", ", COMPONENTS + "(", ")"));
    }

    private static String permittedClassesOf(Class<?> type) {
        return Stream.of(type.getPermittedSubclasses())
                .map(Class::getName)
                .sorted()
                .collect(Collectors.joining(", ", PERMITS, ""));
    }

    private static String signature(Member member) {
        return member instanceof Executable executable
                ? executable.toGenericString()
                : ((Field) member).toGenericString();
    }

    /** Members inherited from an inaccessible superclass are listed under the public subclass. */
    private static boolean isListedWith(Class<?> holder, Class<?> type) {
        return holder.equals(type) || (holder.getName().startsWith(OURS) && !isOpen(holder));
    }

    private static Stream<Member> members(Class<?> holder, Class<?> type) {
        Predicate<Member> isOpen = member -> !member.isSynthetic()
                && !isInternal((AnnotatedElement) member)
                && (Modifier.isPublic(member.getModifiers())
                        || (Modifier.isProtected(member.getModifiers()) && !Modifier.isFinal(type.getModifiers())));
        Stream<Member> constructors =
                holder.equals(type) ? Arrays.stream(holder.getDeclaredConstructors()) : Stream.empty();
        return Stream.of(
                        constructors,
                        Arrays.stream(holder.getDeclaredMethods()),
                        Arrays.stream(holder.getDeclaredFields()))
                .flatMap(members -> members)
                .map(Member.class::cast)
                .filter(isOpen);
    }

    private static boolean isInternal(AnnotatedElement element) {
        return element.isAnnotationPresent(Internal.class)
                || element.isAnnotationPresent(dev.muster.faults.marker.Internal.class);
    }

    private void nameAll(Member member) {
        if (member instanceof Field field) {
            name(field.getGenericType());
        } else if (member instanceof Constructor<?> constructor) {
            Stream.of(constructor.getGenericParameterTypes()).forEach(this::name);
        } else if (member instanceof Method method) {
            Stream.of(method.getGenericParameterTypes()).forEach(this::name);
            Stream.of(method.getTypeParameters())
                    .flatMap(each -> Stream.of(each.getBounds()))
                    .forEach(this::name);
            name(method.getGenericReturnType());
        }
    }

    /** Adds the Muster types that {@code type} refers to. */
    private void name(Type type) {
        if (type instanceof Class<?> named) {
            Class<?> element = named.isArray() ? named.getComponentType() : named;
            if (isUsable(element)) {
                add(element);
            }
        } else if (type instanceof ParameterizedType parameterized) {
            name(parameterized.getRawType());
            Stream.of(parameterized.getActualTypeArguments()).forEach(this::name);
        } else if (type instanceof GenericArrayType array) {
            name(array.getGenericComponentType());
        } else if (type instanceof WildcardType wildcard) {
            Stream.concat(Stream.of(wildcard.getUpperBounds()), Stream.of(wildcard.getLowerBounds()))
                    .forEach(this::name);
        } else if (!(type instanceof TypeVariable)) {
            throw new AssertionError("unknown kind of type " + type);
        }
    }

    private void add(Class<?> type) {
        if (type.getName().startsWith(OURS) && known.add(type)) {
            unread.add(type);
        }
    }

    private static Class<?> raw(Type type) {
        return type instanceof ParameterizedType parameterized
                ? (Class<?>) parameterized.getRawType()
                : (Class<?>) type;
    }

    private static boolean isUsable(Class<?> type) {
        return !type.getName().startsWith(OURS) || isOpen(type);
    }

    /** Returns whether the type is accessible from other packages. */
    private static boolean isOpen(Class<?> type) {
        int modifiers = type.getModifiers();
        Class<?> outer = type.getEnclosingClass();
        return (Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers)) && (outer == null || isOpen(outer));
    }

    private static String text(String signature) {
        return Stream.of(signature.split(" ", -1))
                .filter(word -> !NO_MATTER.contains(word))
                .collect(Collectors.joining(" "))
                .replace("java.lang.", "");
    }
}
