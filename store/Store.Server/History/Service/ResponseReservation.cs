namespace Store.Server;

/// <summary>What an answer may take. It is given back before more is asked for: two that held some and waited for
/// more would wait for each other.</summary>
sealed class ResponseReservation(FairLimiter memory, Client who) : IDisposable
{
    FairLimiter.Permit held;

    public async Task HoldAsync(long bytes, CancellationToken cancellationToken)
    {
        Dispose();
        held = await memory.AcquireAsync(who, bytes, cancellationToken);
    }

    public void Dispose()
    {
        held.Dispose();
        held = default;
    }
}
