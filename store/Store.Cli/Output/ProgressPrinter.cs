using System.Diagnostics;

namespace Store.Cli.Output;

/// <summary>Prints the progress of a long operation every few seconds. A short operation prints nothing.</summary>
sealed class ProgressPrinter(TextWriter output)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    readonly Stopwatch sincePrinted = Stopwatch.StartNew();

    public void Report(string line)
    {
        if (sincePrinted.Elapsed < Interval)
            return;
        output.WriteLine(line);
        sincePrinted.Restart();
    }
}
