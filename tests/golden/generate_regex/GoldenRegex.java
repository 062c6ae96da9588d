import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Prints what java.util.regex does with seeded random patterns. The argument is the number of patterns. A line is
 * [pattern] for an invalid pattern, or [pattern, replacement, case...], where a case is
 * [text, matches, groups after find, replaceFirst, replaceAll] and null stands for an exception.
 */
public class GoldenRegex {
    static final Random RANDOM = new Random(1);
    static final String[] ATOMS = {"a", "a", "a", "b", "b", "B", "1", "-", "\u00e9", " ", ".", ".", ".", "]", "}", "\\.", "\\d", "\\D", "\\w", "\\W",
        "\\s", "\\S", "\\h", "\\v", "\\V", "\\n", "\\r", "\\x61", "\\x{e9}", "\\u0062", "\\0141", "\\cJ", "\\Qa.\\E", "\\p{Alpha}", "\\P{Lower}",
        "\\p{Punct}", "\\pL", "\\p{Lu}", "\\P{IsL}", "\\p{IsLatin}", "\\p{IsAlphabetic}", "[ab]", "[^a]", "[]a]", "[a-]", "[\\w-.]", "[A-b]", "[^\\W1]",
        "[\\S\\n]", "[a[1B]]", "[^a[b]]", "[\\w&&[^a]]", "[^a-z&&b]", "[a-b1&&\\D&&[^b]]", "[\\Q]-\\E]", "[:a]", "[a&b]", "[\u00e0-\u00ff]"};
    static final String[] ANCHORS = {"^", "$", "$", "\\A", "\\z", "\\Z", "\\b", "\\B", "\\R", "(?<=a)", "(?<!b|\\n)", "(?i)", "(?s)", "(?m)", "(?-i)"};
    static final String[] FLAGS = {"", "", "", "", "(?i)", "(?s)", "(?m)", "(?d)", "(?md)", "(?x)", "(?iu)"};
    static final String[] QUANTIFIERS = {"*", "*", "+", "?", "*?", "+?", "??", "*+", "++", "{2}", "{0,2}", "{1,}?"};
    static final String[] FAULTS = {"(", ")", "[", "a**", "a{", "a{,2}", "a{2,1}", "[b-a]", "\\y", "\\x1-", "\\u12-", "\\0-", "(?z)", "(?#c)", "(?R)",
        "(*FAIL)", "(?|a)", "\\K", "\\p{Nope}", "\\k<x>", "(?<m>a)(?<m>b)", "[a-\\d]", "[\\b]", "\\E"};
    static final String[] CHARACTERS = {"a", "a", "a", "a", "b", "b", "b", "A", "B", "1", ".", "-", " ", "\n", "\r\n", "\r", "\f"};
    static final String[] NON_ASCII = {"\u00e9", "\u00c9", "\u0085", "\u2028", "\u4e2d"};
    static final String[] REPLACEMENTS = {"x", "", "<$0>", "<$0>", "$1", "$2$1", "$10", "${n}", "\\$\\\\", "$", "\\"};

    static String pick(String... choices) {
        return choices[RANDOM.nextInt(choices.length)];
    }

    // Capturing groups are only at the top level and are not repeated: Java keeps captures of abandoned attempts.
    static String sequence(int depth) {
        StringBuilder out = new StringBuilder();
        for (int n = 1 + RANDOM.nextInt(3); n > 0; n--) {
            int kind = RANDOM.nextInt(10);
            if (kind == 0) {
                out.append(pick(ANCHORS));
            } else if (kind < 4 && depth == 0) {
                out.append(out.indexOf("<n>") < 0 ? pick("(", "(", "(?<n>") : "(").append(alternatives(1)).append(pick(")", ")", ")?", ")\\1"));
            } else if (kind == 4 && depth < 2) {
                out.append(pick("(?:", "(?:", "(?i:", "(?=", "(?!", "(?>")).append(alternatives(depth + 1)).append(pick(")", ")?"));
            } else if (kind == 5) {
                out.append("(?:").append(pick(ATOMS)).append("a|b)").append(pick(QUANTIFIERS));
            } else {
                String atom = pick(ATOMS);
                out.append(atom).append(RANDOM.nextBoolean() && !atom.equals(" ") ? pick(QUANTIFIERS) : "");
            }
        }
        return out.toString();
    }

    static String alternatives(int depth) {
        return sequence(depth) + (RANDOM.nextInt(4) == 0 ? "|" + sequence(depth) : "");
    }

    static String json(String text) {
        if (text == null) return "null";
        StringBuilder out = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            out.append(c == '"' || c == '\\' ? "\\" + c : c < ' ' || c > '~' ? String.format("\\u%04x", (int) c) : c);
        }
        return out + "\"";
    }

    static String replaced(Matcher matcher, String replacement, boolean all) {
        try {
            return json(all ? matcher.replaceAll(replacement) : matcher.replaceFirst(replacement));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            return "null";
        }
    }

    // Prefers a text that has a match. \b follows Java 19 and later, which agree with Java 17 on ASCII only.
    static String text(Pattern pattern) {
        boolean ascii = pattern.pattern().toLowerCase().contains("\\b");
        for (int attempt = 0; ; attempt++) {
            StringBuilder out = new StringBuilder();
            for (int n = RANDOM.nextInt(6); n > 0; n--) out.append(pick(!ascii && RANDOM.nextInt(8) == 0 ? NON_ASCII : CHARACTERS));
            if (attempt == 20 || pattern.matcher(out).find()) return out.toString();
        }
    }

    static String line(String source) {
        Pattern pattern;
        try {
            pattern = Pattern.compile(source);
        } catch (PatternSyntaxException e) {
            return json(source);
        }
        String replacement = pick(REPLACEMENTS);
        List<String> out = new ArrayList<>(List.of(json(source), json(replacement)));
        for (int i = 0; i < 2; i++) {
            String text = text(pattern);
            Matcher matcher = pattern.matcher(text);
            List<String> groups = new ArrayList<>();
            if (matcher.find()) for (int g = 0; g <= matcher.groupCount(); g++) groups.add(json(matcher.group(g)));
            out.add("[" + String.join(",", json(text), "" + pattern.matcher(text).matches(), "[" + String.join(",", groups) + "]",
                replaced(matcher, replacement, false), replaced(matcher, replacement, true)) + "]");
        }
        return String.join(",", out);
    }

    public static void main(String[] arguments) {
        for (String fault : FAULTS) System.out.println("[" + line(fault) + "]");
        for (int n = Integer.parseInt(arguments[0]); n > 0; n--) System.out.println("[" + line(pick(FLAGS) + alternatives(0)) + "]");
    }
}
