using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Benchmarks;

/// <summary>A full backup in the status of an agent.</summary>
sealed record FullBackup(string Id, long Revision, long StoredBytes);

/// <summary>Requests and observes the backups of the agent that takes them.</summary>
sealed class ActiveAgent(MemberProcess process, CancellationToken stop) : IDisposable
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    readonly HttpClient http = new() { BaseAddress = new(process.ClientUrl) };

    public MemberProcess Process => process;

    public static async Task<ActiveAgent> FindAsync(BackupAgents agents, CancellationToken stop) =>
        new(await agents.WaitForAsync(status => (bool?)status["active"] == true, stop), stop);

    /// <summary>Requests a full backup, and returns the time until the status shows it.</summary>
    public async Task<TimeSpan> TakeFullAsync()
    {
        var last = await WaitForFullAsync(after: null);
        var started = Stopwatch.GetTimestamp();
        using var response = await http.PostAsync($"/full?after={Uri.EscapeDataString(last.Id)}", null, stop);
        response.EnsureSuccessStatusCode();
        await WaitForFullAsync(last.Id);
        return Stopwatch.GetElapsedTime(started);
    }

    /// <summary>Waits for a full backup other than <paramref name="after"/>.</summary>
    public async Task<FullBackup> WaitForFullAsync(string? after, TimeSpan? interval = null)
    {
        var started = Stopwatch.GetTimestamp();
        for (; Stopwatch.GetElapsedTime(started) < TimedRestore.Timeout; await Task.Delay(interval ?? Interval, stop))
        {
            if ((await StatusAsync())["lastFull"] is { } full && (string?)full["id"] != after)
                return new((string)full["id"]!, (long)full["revision"]!, (long)full["storedBytes"]!);
        }
        throw new TimeoutException($"The agent took no full backup:\n{process.LogTail()}");
    }

    public async Task<TimeSpan> RecoveryPointAgeAsync()
    {
        var point = (DateTimeOffset)(await StatusAsync())["recoverableTo"]!;
        return DateTimeOffset.UtcNow - point;
    }

    public void Dispose() => http.Dispose();

    Task<JsonNode> StatusAsync() => BackupAgents.StatusAsync(http, process, stop);
}
