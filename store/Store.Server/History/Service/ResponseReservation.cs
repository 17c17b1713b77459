namespace Store.Server;

/// <summary>What an answer may take. It is given back before more is asked for: two that held some and waited for
/// more would wait for each other.</summary>
sealed class ResponseReservation(Admission memory, Share who) : IDisposable
{
    Admission.Lease held;

    public async Task HoldAsync(long bytes, CancellationToken cancellationToken)
    {
        Dispose();
        held = await memory.EnterAsync(who, bytes, cancellationToken);
    }

    public void Dispose()
    {
        held.Dispose();
        held = default;
    }
}
