import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.tikv.common.BytePairWrapper;
import org.tikv.common.ByteWrapper;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.common.exception.RawCASConflictException;
import org.tikv.common.util.BackOffer;
import org.tikv.common.util.ConcreteBackOffer;
import org.tikv.kvproto.Kvrpcpb.KvPair;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;
import org.tikv.txn.KVClient;
import org.tikv.txn.TwoPhaseCommitter;

/**
 * Lets ./tinykv clients call tikv-client-java. ../README.md describes the commands.
 *
 * <p>Usage: Driver raw|txn ADDRESS
 */
public final class Driver {
  /** Stands for a missing value or for the open end of a range. */
  private static final ByteString NONE = text("-");

  private static final int RETRY_MS = 5000;

  /** The library also retries conflicts, so a commit should give up sooner. */
  private static final int COMMIT_RETRY_MS = 2000;

  /** A failed commit leaves its locks behind, by default for an hour. */
  private static final int LOCK_TTL_MS = 500;

  private interface Commands {
    List<ByteString> run(String command, List<ByteString> words) throws Exception;
  }

  public static void main(String[] arguments) throws Exception {
    boolean isRaw = arguments[0].equals("raw");
    TiConfiguration settings =
        isRaw
            ? TiConfiguration.createRawDefault(arguments[1])
            : TiConfiguration.createDefault(arguments[1]);
    settings.setEnableAtomicForCAS(true);
    TiSession session = TiSession.create(settings);
    Commands commands = isRaw ? new Raw(session.createRawClient()) : new Txn(session);

    PrintStream output = new PrintStream(System.out, true, ISO_8859_1);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, ISO_8859_1));
    output.println("ok");
    for (String line; (line = input.readLine()) != null; ) {
      String[] fields = line.split(" ");
      List<ByteString> words = new ArrayList<>(); // The library sorts lists of keys in place.
      Arrays.stream(fields).skip(1).map(Driver::text).forEach(words::add);
      try {
        StringBuilder answer = new StringBuilder("ok");
        for (ByteString word : commands.run(fields[0], words)) {
          answer.append(' ').append(word.toString(ISO_8859_1));
        }
        output.println(answer);
      } catch (Exception error) {
        StringBuilder answer = new StringBuilder("error");
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
          answer.append(' ').append(cause.toString().replaceAll("\\s+", " "));
        }
        output.println(answer);
      }
    }
    System.exit(0);
  }

  private record Raw(RawKVClient client) implements Commands {
    @Override
    public List<ByteString> run(String command, List<ByteString> words) {
      ByteString key = words.get(0);
      switch (command) {
        case "get":
          return List.of(client.get(key).orElse(NONE));
        case "batch-get":
          return pairs(client.batchGet(words));
        case "scan":
          return pairs(client.scan(key, end(words), number(words.get(2))));
        case "scan-keys":
          return client.scan(key, end(words), number(words.get(2)), true).stream()
              .map(pair -> pair.getKey().concat(pair.getValue())) // The value must be empty.
              .toList();
        case "swap":
          return swap(key, words.get(1), words.get(2));
        case "ttl":
          return List.of(client.getKeyTTL(key).map(left -> text(left.toString())).orElse(NONE));
        default:
          write(command, words);
          return List.of();
      }
    }

    private void write(String command, List<ByteString> words) {
      switch (command) {
        case "put" -> client.put(words.get(0), words.get(1));
        case "put-ttl" -> client.put(words.get(0), words.get(1), number(words.get(2)));
        case "delete" -> client.delete(words.get(0));
        case "batch-delete" -> client.batchDelete(words);
        case "delete-range" -> client.deleteRange(words.get(0), end(words));
        case "batch-put" -> {
          Map<ByteString, ByteString> batch = new HashMap<>();
          for (int i = 0; i < words.size(); i += 2) {
            batch.put(words.get(i), words.get(i + 1));
          }
          client.batchPut(batch);
        }
        default -> throw new AssertionError("unknown command " + command);
      }
    }

    private List<ByteString> swap(ByteString key, ByteString expected, ByteString value) {
      try {
        client.compareAndSet(key, Optional.of(expected).filter(old -> !old.equals(NONE)), value);
        return List.of(text("true"), expected);
      } catch (RawCASConflictException conflict) {
        return List.of(text("false"), conflict.getPrevValue().orElse(NONE));
      }
    }
  }

  /** The library has no class for transactions. Its users run the two phases themselves. */
  private static final class Txn implements Commands {
    private final TiSession session;
    private final KVClient reader;
    private final List<BytePairWrapper> writes = new ArrayList<>();
    private long start;

    Txn(TiSession session) {
      this.session = session;
      this.reader = session.createKVClient();
    }

    @Override
    public List<ByteString> run(String command, List<ByteString> words) throws Exception {
      switch (command) {
        case "get":
          ByteString value = reader.get(words.get(0), start);
          return List.of(value.isEmpty() ? NONE : value);
        case "batch-get":
          return pairs(reader.batchGet(ConcreteBackOffer.newCustomBackOff(RETRY_MS), words, start));
        case "scan":
          // Without an end key, the library leaves out the last region.
          ByteString end = end(words).isEmpty() ? text("\u00ff") : end(words);
          List<KvPair> found = reader.scan(words.get(0), end, start);
          return pairs(found.subList(0, Math.min(found.size(), number(words.get(2)))));
        default:
          write(command, words);
          return List.of();
      }
    }

    private void write(String command, List<ByteString> words) throws Exception {
      switch (command) {
        case "begin" -> {
          writes.clear();
          start = session.getTimestamp().getVersion();
        }
        case "put" -> buffer(words.get(0), words.get(1));
        case "delete" -> buffer(words.get(0), ByteString.EMPTY);
        case "rollback" -> writes.clear();
        case "commit" -> commit();
        default -> throw new AssertionError("unknown command " + command);
      }
    }

    private void buffer(ByteString key, ByteString value) {
      writes.add(new BytePairWrapper(key.toByteArray(), value.toByteArray()));
    }

    private void commit() throws Exception {
      BytePairWrapper primary = writes.get(0);
      List<BytePairWrapper> others = writes.subList(1, writes.size());
      try (TwoPhaseCommitter committer = new TwoPhaseCommitter(session, start, LOCK_TTL_MS)) {
        committer.prewritePrimaryKey(commitRetries(), primary.getKey(), primary.getValue());
        committer.prewriteSecondaryKeys(primary.getKey(), others.iterator(), COMMIT_RETRY_MS);
        long end = session.getTimestamp().getVersion();
        committer.commitPrimaryKey(commitRetries(), primary.getKey(), end);
        var keys = others.stream().map(pair -> new ByteWrapper(pair.getKey()));
        committer.commitSecondaryKeys(keys.iterator(), end, COMMIT_RETRY_MS);
      }
    }

    private static BackOffer commitRetries() {
      return ConcreteBackOffer.newCustomBackOff(COMMIT_RETRY_MS);
    }
  }

  private static List<ByteString> pairs(List<KvPair> found) {
    return found.stream().flatMap(pair -> List.of(pair.getKey(), pair.getValue()).stream()).toList();
  }

  private static ByteString end(List<ByteString> words) {
    return words.get(1).equals(NONE) ? ByteString.EMPTY : words.get(1);
  }

  private static int number(ByteString word) {
    return Integer.parseInt(word.toStringUtf8());
  }

  private static ByteString text(String word) {
    return ByteString.copyFrom(word, ISO_8859_1);
  }
}
