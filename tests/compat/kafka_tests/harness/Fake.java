package harness;

import java.lang.reflect.*;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.mockito.*;
import org.mockito.invocation.InvocationOnMock;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An instance of one of Kafka's classes whose calls go to the methods of the same name in a plain object. These may leave out trailing parameters, and their
 * results are converted to the declared types. Any other call throws {@link Unsupported}.
 */
public final class Fake {
  public static <T> T of(Class<T> type, Object target) {
    String maker = Modifier.isFinal(type.getModifiers()) ? MockMakers.INLINE : MockMakers.SUBCLASS;
    return Mockito.mock(type, Mockito.withSettings().mockMaker(maker).stubOnly().defaultAnswer(call -> dispatch(type, target, call)));
  }

  private static Object dispatch(Class<?> type, Object target, InvocationOnMock call) throws Throwable {
    String name = call.getMethod().getName();
    if (name.equals("toString")) return type.getSimpleName();
    if (name.contains("$default$")) return call.callRealMethod();  // a default argument in Scala
    Object[] arguments = call.getRawArguments();
    Method method = Arrays.stream(target.getClass().getDeclaredMethods())
        .filter(each -> each.getName().equals(name) && each.getParameterCount() <= arguments.length)
        .max(Comparator.comparing(Method::getParameterCount))
        .orElseThrow(() -> new Unsupported(type.getSimpleName() + "." + name));
    method.setAccessible(true);
    try {
      return convert(method.invoke(target, Arrays.copyOf(arguments, method.getParameterCount())), call.getMethod().getGenericReturnType());
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private static Object convert(Object value, Type type) {
    Class<?> raw = (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    if (raw.isPrimitive() || raw.isInstance(value)) return value;
    Type element = type instanceof ParameterizedType generic ? generic.getActualTypeArguments()[0] : null;
    if (raw == Optional.class) return Optional.ofNullable(convert(value, element));
    if (raw == scala.Option.class) return scala.Option.apply(convert(value, element));
    if (raw == CompletableFuture.class) return CompletableFuture.completedFuture(value);
    if (value instanceof List<?> list) return CollectionConverters.asScala(list).toList();
    return value == null ? null : of(raw, value);
  }
}
