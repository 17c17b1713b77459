using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Xunit;

namespace Testing;

/// <summary>
/// Chooses the seeds of randomized tests. Tier 1 uses fixed seeds. Tier 2 adds seeds that derive from the product's
/// source, so every change explores new histories, while a second run of the same source is not a retry. The seeds of
/// tier 3 derive from the date, so unchanged code meets new histories every night. TEST_SEED=77 or TEST_SEED=1-500
/// replaces all of them.
/// </summary>
public static class Seeds
{
    public const string Variable = "TEST_SEED";
    public const string DateVariable = "TEST_DATE";

    const int MaxFailuresShown = 5;

    static readonly Lazy<int> FirstOfSource = new(() => Derive(Repository.Root));

    /// <summary>The date from which tier 3 derives its seeds: TEST_DATE, or today in UTC.</summary>
    public static DateOnly SoakDate =>
        Environment.GetEnvironmentVariable(DateVariable) is { Length: > 0 } text
            ? DateOnly.ParseExact(text, "O")
            : DateOnly.FromDateTime(DateTime.UtcNow);

    /// <summary>Whether TEST_SEED chose the seeds, in which case statistics over all seeds are meaningless.</summary>
    public static bool AreChosen => Chosen() is not null;

    /// <summary>Returns the seeds of the current tier.</summary>
    /// <param name="fixedCount">The number of seeds, starting at 1, that tier 2 runs. Tier 1 runs a quarter.</param>
    /// <param name="newCount">The number of new seeds in tier 2.</param>
    /// <param name="soakCount">The number of new seeds in tier 3.</param>
    /// <param name="regressions">Seeds that found a bug. Tier 2 runs the last one, and tier 3 all of them.</param>
    public static IReadOnlyList<int> For(int fixedCount, int newCount, int soakCount, params int[] regressions) =>
        Chosen()
        ?? Selection.Current.Tier switch
        {
            1 => [.. Enumerable.Range(1, (fixedCount + 3) / 4)],
            2 =>
            [
                .. regressions.TakeLast(1).Union(Enumerable.Range(1, fixedCount)),
                .. Enumerable.Range(FirstOfSource.Value, newCount),
            ],
            _ => [.. regressions, .. Enumerable.Range(Derive(SoakDate), soakCount)],
        };

    /// <summary>Returns the seed of a test that runs once, and writes it to the test's output.</summary>
    public static int One()
    {
        var seed = For(fixedCount: 1, newCount: 1, soakCount: 1)[^1];
        TestContext.Current.TestOutputHelper?.WriteLine(Replay(seed));
        return seed;
    }

    /// <summary>Runs a test for each seed in parallel, and fails with the command that replays each failure.</summary>
    public static void Run(IReadOnlyList<int> seeds, Action<int> test)
    {
        var failures = new ConcurrentQueue<(int Seed, Exception Cause)>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount };
        Parallel.ForEach(Partitioner.Create(seeds, EnumerablePartitionerOptions.NoBuffering), options, (seed, loop) =>
        {
            if (Record.Exception(() => test(seed)) is { } cause)
                failures.Enqueue((seed, cause));
            if (failures.Count >= MaxFailuresShown)
                loop.Stop();
        });
        if (!failures.IsEmpty)
            Assert.Fail(string.Join("\n\n", failures.Select(failure => $"{Replay(failure.Seed)}\n{failure.Cause}")));
        TestContext.Current.TestOutputHelper?.WriteLine($"{seeds.Count} seeds passed");
    }

    /// <summary>Hashes the names and contents of the product's files into a number from 10^6 to 10^9.</summary>
    /// <remarks>Documentation is left out, so that editing a page cannot replace a seed that fails.</remarks>
    public static int Derive(string root)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var files =
            from directory in new[] { "store", "operator" }
            from file in Repository.SourceFiles("*", Path.Combine(root, directory))
            let path = Path.GetRelativePath(root, file)
            where !path.EndsWith(".md", StringComparison.Ordinal) && path.Split('/') is not [_, "docs", ..]
            select path;
        foreach (var file in files.Order(StringComparer.Ordinal))
        {
            hash.AppendData(Encoding.UTF8.GetBytes(file));
            hash.AppendData(File.ReadAllBytes(Path.Combine(root, file)));
        }
        return SeedOf(hash.GetHashAndReset());
    }

    /// <summary>Hashes a date into a number from 10^6 to 10^9.</summary>
    public static int Derive(DateOnly date) => SeedOf(SHA256.HashData(Encoding.UTF8.GetBytes(date.ToString("O"))));

    /// <summary>Returns the command that runs the current test with only this seed.</summary>
    public static string Replay(int seed)
    {
        var context = TestContext.Current;
        return $"Seed {seed}. To replay it: {Variable}={seed} {Selection.Variable}={Selection.Current} dotnet run"
            + $" -c Release --project tests/{AppDomain.CurrentDomain.FriendlyName} --"
            + $" --filter-method {context.TestClass?.TestClassName}.{context.TestMethod?.MethodName}";
    }

    static int SeedOf(byte[] hash) => 1_000_000 + (int)(BinaryPrimitives.ReadUInt32LittleEndian(hash) % 999_000_000);

    static IReadOnlyList<int>? Chosen()
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { Length: > 0 } text)
            return null;
        var bounds = text.Split('-', 2);
        return int.TryParse(bounds[0], out var first) && int.TryParse(bounds[^1], out var last) && first <= last
            ? [.. Enumerable.Range(first, last - first + 1)]
            : throw new FormatException($"{Variable} is '{text}'. Specify a seed or a range, such as 77 or 1-500.");
    }
}
