namespace Store.Fuzz;

/// <summary>Terminates the process when a single input runs for too long.</summary>
sealed class Watchdog : IDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    readonly Timer timer = new(static _ =>
    {
        Console.Error.WriteLine($"hang: one input ran for more than {Limit.TotalSeconds} s");
        LibFuzzer.Exit(3);
    });

    public void Restart() => timer.Change(Limit, Timeout.InfiniteTimeSpan);

    public void Dispose() => timer.Dispose();
}
