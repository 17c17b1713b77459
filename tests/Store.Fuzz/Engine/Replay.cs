namespace Store.Fuzz;

/// <summary>Runs seeds and saved inputs once, without instrumentation or libFuzzer.</summary>
static class Replay
{
    /// <summary>Replays the inputs and returns the exit code, which is 1 if any input causes a finding.</summary>
    public static int Run(string directory, IEnumerable<FuzzTarget> targets)
    {
        using var watchdog = new Watchdog();
        var failures = 0;
        foreach (var target in targets)
        foreach (var (name, input) in Inputs(target, Path.Combine(directory, target.Name)))
        {
            // Print the name first, so that the last line of output identifies an input that crashes the process.
            Console.WriteLine($"{target.Name}/{name}");
            watchdog.Restart();
            if (target.Run(input) is not { } finding)
                continue;
            Console.WriteLine($"FAILED: {finding.Details}");
            failures++;
        }
        EmbeddedMember.Stop();
        Scratch.Delete();
        return failures == 0 ? 0 : 1;
    }

    static IEnumerable<(string Name, byte[] Input)> Inputs(FuzzTarget target, string directory)
    {
        var files = Directory.Exists(directory) ? Directory.GetFiles(directory, "*.bin") : [];
        return files
            .Order(StringComparer.Ordinal)
            .Select(file => (Path.GetFileName(file), File.ReadAllBytes(file)))
            .Concat(target.Seeds().Select((seed, index) => ($"seed {index}", seed)));
    }
}
