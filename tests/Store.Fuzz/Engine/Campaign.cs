using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes one target. The run continues after a finding and keeps the shortest input for each cause.
/// <code>
///   corpus/TARGET/     Inputs that increased coverage. The next run starts from them.
///   findings/TARGET/   The input (CAUSE.bin), the exception (CAUSE.txt) and the preceding input
///                      (CAUSE.previous.bin), which is the real cause if the member logged its stack trace late.
///   running/TARGET     The current input. The file remains only if the process crashes or hangs.
/// </code>
/// </summary>
sealed class Campaign(FuzzTarget target, Coverage coverage, string directory, TimeSpan duration)
{
    const int MaxInputBytes = 16 << 10;

    readonly Dictionary<string, int> shortest = new(StringComparer.Ordinal);
    readonly string corpus = Directory.CreateDirectory(Path.Combine(directory, "corpus", target.Name)).FullName;
    readonly string findings = Directory.CreateDirectory(Path.Combine(directory, "findings", target.Name)).FullName;
    readonly string running = Path.Combine(Directory.CreateDirectory($"{directory}/running").FullName, target.Name);
    byte[] previous = [];
    long executions;

    public int Run()
    {
        using var watchdog = new Watchdog();
        watchdog.Restart();
        foreach (var seed in target.Seeds())
            File.WriteAllBytes(Path.Combine(corpus, "seed-" + Convert.ToHexStringLower(SHA256.HashData(seed))), seed);
        using var current = File.OpenHandle(running, FileMode.Create, FileAccess.Write);
        var started = Stopwatch.GetTimestamp();
        string[] arguments =
        [
            $"-max_len={MaxInputBytes}",
            $"-dict={WriteDictionary()}",
            $"-artifact_prefix={findings}/",
            "-report_slow_units=90",
            "-reload=0",
            corpus,
        ];
        return LibFuzzer.Run(coverage, arguments, input =>
        {
            watchdog.Restart();
            RandomAccess.Write(current, input, 0);
            RandomAccess.SetLength(current, input.Length);
            Test(input);
            if (Stopwatch.GetElapsedTime(started) >= duration)
                Finish();
        });
    }

    void Test(ReadOnlySpan<byte> input)
    {
        executions++;
        var finding = target.Run(input);
        coverage.Accumulate();
        if (finding is not null && input.Length < shortest.GetValueOrDefault(finding.Cause, int.MaxValue))
            Save(finding, input);
        previous = input.ToArray();
    }

    void Save(Finding finding, ReadOnlySpan<byte> input)
    {
        shortest[finding.Cause] = input.Length;
        File.WriteAllBytes(Path.Combine(findings, finding.Cause + ".bin"), input);
        File.WriteAllBytes(Path.Combine(findings, finding.Cause + ".previous.bin"), previous);
        File.WriteAllText(Path.Combine(findings, finding.Cause + ".txt"), finding.Details + "\n");
    }

    void Finish()
    {
        Console.WriteLine(
            $"{target.Name, -15} {duration.TotalSeconds, 5} s {executions, 10} executions {coverage.Edges, 6} edges"
                + $" {Directory.GetFiles(corpus).Length, 6} inputs {shortest.Count, 3} findings"
        );
        File.Delete(running);
        LibFuzzer.Exit(shortest.Count == 0 ? 0 : 1);
    }

    string WriteDictionary()
    {
        const int MaxWordBytes = 64;
        var lines = target
            .Parsers.SelectMany(parser => parser.Tokens)
            .Select(Encoding.UTF8.GetBytes)
            .Append(Records.Separator.ToArray())
            .Where(word => word.Length is > 0 and <= MaxWordBytes)
            .Select(word => $"\"{string.Concat(word.Select(letter => $"\\x{letter:x2}"))}\"\n");
        return Scratch.Write("dictionary", Encoding.ASCII.GetBytes(string.Concat(lines)));
    }
}
