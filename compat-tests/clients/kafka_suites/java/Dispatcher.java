package muir.suites;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.*;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.dynamic.loading.ClassLoadingStrategy;
import net.bytebuddy.dynamic.scaffold.subclass.ConstructorStrategy;
import net.bytebuddy.implementation.InvocationHandlerAdapter;
import net.bytebuddy.matcher.ElementMatchers;
import org.objenesis.ObjenesisStd;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Forwards a call on an object of Kafka's servers to the method of the same name of a {@link Fake}. Fakes return Java's types,
 * which are converted to the types that the caller expects.
 */
public final class Dispatcher {
    /** Replaces an object inside a server. A call for which it has no method goes to `other`. */
    interface Fake {
        default Object other(Method method, Object[] arguments) throws Throwable {
            throw new UnsupportedTest("calls " + method.getDeclaringClass().getSimpleName() + "." + method.getName());
        }
    }

    private static final Map<String, Method> METHODS = new ConcurrentHashMap<>();
    private static final Map<Class<?>, Class<?>> SUBCLASSES = new ConcurrentHashMap<>();

    private Dispatcher() {}

    /** The body of every method that the Agent has replaced. */
    public static Object call(Class<?> type, Object self, String signature, Object[] arguments) throws Throwable {
        if (signature.startsWith("<init>")) {
            type.getField(Agent.FIELD).set(self, FakeServers.create(type.getSimpleName(), self, arguments));
            return null;
        }
        Method method = METHODS.computeIfAbsent(type.getName() + "." + signature,
            k
            -> Arrays.stream(type.getDeclaredMethods())
                .filter(m -> signature.equals(m.getName() + net.bytebuddy.jar.asm.Type.getMethodDescriptor(m)))
                .findFirst()
                .orElseThrow());
        return dispatch(self == null ? TestRun.current().exits : fakeOf(self), method, arguments);
    }

    static Fake fakeOf(Object replaced) throws ReflectiveOperationException {
        return (Fake) replaced.getClass().getField(Agent.FIELD).get(replaced);
    }

    private static Object dispatch(Fake fake, Method called, Object[] given) throws Throwable {
        Object[] arguments = given == null ? new Object[0] : given;
        if (called.getName().equals("toString")) return "fake of " + called.getDeclaringClass().getSimpleName();
        if (called.getName().contains("$default$") && called.getReturnType() == boolean.class) return false;
        try {
            for (Class<?> c = fake.getClass(); c != Object.class; c = c.getSuperclass()) {
                for (Method m : c.getDeclaredMethods()) {
                    if (!m.getName().equals(called.getName()) || !fits(m, arguments)) continue;
                    m.setAccessible(true);
                    return convert(called.getGenericReturnType(), m.invoke(fake, arguments));
                }
            }
            return fake.other(called, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private static boolean fits(Method m, Object[] arguments) {
        if (m.getParameterCount() != arguments.length) return false;
        for (int i = 0; i < arguments.length; i++)
            if (arguments[i] != null && !MethodType.methodType(m.getParameterTypes()[i]).wrap().returnType().isInstance(arguments[i]))
                return false;
        return true;
    }

    private static MethodHandles.Lookup lookupIn(Class<?> type) {
        try {
            return MethodHandles.privateLookupIn(type, MethodHandles.lookup());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    static Object convert(Type wanted, Object value) {
        Type plain = wanted instanceof ParameterizedType p ? p.getRawType() : wanted;
        if (value == null || !(plain instanceof Class<?> type)) return value;
        Type element = wanted instanceof ParameterizedType p ? p.getActualTypeArguments()[0] : Object.class;
        boolean ofScala = type.getName().startsWith("scala.");
        if (value instanceof Optional<?> o) {
            Object inside = convert(element, o.orElse(null));
            return ofScala ? scala.Option.apply(inside) : Optional.ofNullable(inside);
        }
        if (value instanceof List<?> l) {
            List<Object> all = l.stream().map(x -> convert(element, x)).toList();
            return ofScala ? CollectionConverters.asScala(all).toList() : all;
        }
        if (ofScala && value instanceof Set<?> s) return CollectionConverters.asScala(s).toSet();
        if (!(value instanceof Fake fake) || type.isInstance(value)) return value;
        Class<?> subclass = SUBCLASSES.computeIfAbsent(type,
            t
            -> new ByteBuddy()
                .subclass(t, ConstructorStrategy.Default.NO_CONSTRUCTORS)
                .defineField("handler", InvocationHandler.class, Modifier.PUBLIC)
                .method(ElementMatchers.not(ElementMatchers.isDeclaredBy(Object.class)))
                .intercept(InvocationHandlerAdapter.toField("handler"))
                .make()
                .load(Dispatcher.class.getClassLoader(), ClassLoadingStrategy.UsingLookup.of(lookupIn(t)))
                .getLoaded());
        Object made = new ObjenesisStd(false).newInstance(subclass);
        try {
            subclass.getField("handler").set(made, (InvocationHandler) (self, method, arguments) -> dispatch(fake, method, arguments));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        return made;
    }
}
