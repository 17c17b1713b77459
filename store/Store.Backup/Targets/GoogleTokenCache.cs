namespace Store.Backup.Targets;

/// <summary>
/// Provides an access token for the current credentials. A token is replaced after half of its remaining lifetime, and
/// stays in use if that fails, so a short outage of the token service delays no backup.
/// </summary>
/// <param name="refreshTimeout">The time to wait for a new token while the current one is still valid.</param>
sealed class GoogleTokenCache(GoogleTokenClient client, TimeProvider time, TimeSpan refreshTimeout) : IDisposable
{
    /// <summary>The time for which a token must remain valid when a request starts.</summary>
    static readonly TimeSpan Margin = TimeSpan.FromSeconds(30);

    readonly SemaphoreSlim gate = new(1);
    Entry? current;

    public async Task<string> GetAsync(GoogleCredentials credentials, CancellationToken timeout)
    {
        await gate.WaitAsync(timeout);
        try
        {
            var entry = current;
            var now = time.GetUtcNow();
            if (entry is null || entry.Credentials != credentials || now >= entry.UsableUntil)
                entry = await RequestAsync(credentials, timeout);
            else if (now >= entry.RefreshAt)
                entry = await RefreshAsync(entry, timeout);
            current = entry;
            return entry.Token;
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>Discards the token after the server has rejected it.</summary>
    public void Clear() => current = null;

    public void Dispose() => gate.Dispose();

    async Task<Entry> RefreshAsync(Entry valid, CancellationToken timeout)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout);
        limit.CancelAfter(refreshTimeout);
        try
        {
            return await RequestAsync(valid.Credentials, limit.Token);
        }
        catch (Exception) when (!timeout.IsCancellationRequested)
        {
            // A lasting failure is reported when the token expires.
            return valid with { RefreshAt = HalfwayTo(valid.UsableUntil) };
        }
    }

    async Task<Entry> RequestAsync(GoogleCredentials credentials, CancellationToken timeout)
    {
        var start = time.GetUtcNow();
        var (token, lifetime) = await client.RequestAsync(credentials, timeout);
        var usableUntil = start + lifetime - Margin;
        return new(credentials, token, HalfwayTo(usableUntil), usableUntil);
    }

    DateTimeOffset HalfwayTo(DateTimeOffset end) => end - ((end - time.GetUtcNow()) / 2);

    sealed record Entry(
        GoogleCredentials Credentials,
        string Token,
        DateTimeOffset RefreshAt,
        DateTimeOffset UsableUntil
    );
}
