using System.Text;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>Measures replication between two clusters of three members with TLS, all on this machine.</summary>
sealed class ReplicationBenchmark(Options options)
{
    public const int Size = 3;

    readonly StringBuilder table = new(
        "\n### Replication\n\n| metric | goal | measured | result |\n|---|---|---|---|\n"
    );

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        // Clusters with TLS keep their data in the temporary directory, which may not be on a disk.
        Environment.SetEnvironmentVariable("TMPDIR", Directory.CreateDirectory(options.DirectoryPath).FullName);
        if (options.Workloads.Contains("standby"))
            await new StandbyBenchmark(options with { Plaintext = false }, Add).RunAsync(cancellationToken);
        if (options.Workloads.Contains("move"))
            await new MoveBenchmark(options, Add).RunAsync(cancellationToken);
        return table.ToString();
    }

    void Add(string metric, Goal goal, double value)
    {
        var row = $"| {metric} | {goal} | {value:#,0.###} | {(goal.IsMetBy(value) ? "pass" : "**miss**")} |";
        Log(row);
        table.AppendLine(row);
    }
}
