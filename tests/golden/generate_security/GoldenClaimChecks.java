// Writes tests/golden/security/claim_checks.txt: which tokens Strimzi admits under seeded values of oauth.custom.claim.check.
//   java -cp "$(../../java/libs.sh strimzi)/*" GoldenClaimChecks.java 500 >../security/claim_checks.txt
import com.fasterxml.jackson.databind.*;
import io.strimzi.kafka.oauth.jsonpath.JsonPathFilterQuery;
import java.util.*;

public class GoldenClaimChecks {
    static final Random RANDOM = new Random(41);
    static final ObjectMapper JSON = new ObjectMapper();

    static String pick(String... choices) { return choices[RANDOM.nextInt(choices.length)]; }
    static String path() { return pick("@.a", "@.a", "@.b", "@['a']", "@.o.k-1", "@.o.['x.y']", "@['o']['x.y']", "@.b[0]", "@.none", "@.none.deeper"); }
    static String scalar() { return pick("'x'", "\"y\"", "''", "'1'", "1", "2", "1.5", "-1", "true", "false", "null", "'it\\'s'"); }
    static String list() { return pick("['x']", "['x', 'y']", "[1, 2]", "[]", "[\"y\",1,true]", "[null]"); }

    static String value() {
        return pick("\"x\"", "\"y\"", "\"xy\"", "\"X\"", "\"\"", "\"1\"", "\"it's\"", "1", "2", "1.5", "true", "false", "null", "[]", "[\"x\"]", "[\"x\",\"y\"]", "[1,2]",
                    "[\"1\",null]", "{\"x\":1}");
    }

    static String comparison() {
        return switch (RANDOM.nextInt(10)) {
            case 0 -> pick("", "!") + path();
            case 1 -> path() + pick(" == ", "!=") + pick(scalar(), scalar(), list(), path());
            case 2 -> scalar() + pick("==", " != ") + path();
            case 3 -> path() + pick(" < ", "<=", ">", " >= ") + pick(scalar(), path());
            case 4 -> scalar() + pick(" in ", " nin ", " IN ") + path();
            case 5 -> path() + pick(" in ", " nin ") + pick(list(), list(), path());
            case 6 -> path() + pick(" subsetof ", " anyof ", " noneof ") + pick(list(), list(), path());
            case 7 -> path() + " contains " + scalar();
            case 8 -> path() + " =~ " + pick("/x/", "/x.*/i", "/.*/", "/[0-9.]+/", "/true|a\\/b/");
            default -> path() + pick(" size 1", " size 2", " empty true", " empty false");
        };
    }

    static String filter(int depth) {
        if (depth == 0 || RANDOM.nextBoolean()) return comparison();
        if (RANDOM.nextInt(3) == 0) return pick("!(", "(") + filter(depth - 1) + ")";
        return filter(depth - 1) + pick(" && ", " || ") + filter(depth - 1);
    }

    static boolean admits(JsonPathFilterQuery query, JsonNode token) {
        try { return query.matches(token); } catch (RuntimeException rejected) { return false; }
    }

    public static void main(String[] args) throws Exception {
        List<JsonNode> tokens = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            tokens.add(JSON.readTree("{\"a\":" + value() + ",\"b\":" + value() + ",\"o\":" + pick("{\"k-1\":" + value() + ",\"x.y\":" + value() + "}", value()) + "}"));
        }
        System.out.println(JSON.writeValueAsString(Arrays.asList(null, tokens)));
        for (int i = Integer.parseInt(args[0]); i > 0; i--) {
            String text = filter(2), matches = "";
            JsonPathFilterQuery query = JsonPathFilterQuery.parse(text);
            for (JsonNode token : tokens) matches += admits(query, token) ? "1" : "0";
            System.out.println(JSON.writeValueAsString(List.of(text, matches)));
        }
    }
}
