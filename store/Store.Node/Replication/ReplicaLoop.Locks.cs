using Store.State.Views;

namespace Store.Node.Replication;

/// <content>Lets reads wait for a revision that is being applied in slices.</content>
public sealed partial class ReplicaLoop
{
    TaskCompletionSource<bool> revisionCompleted = NewCompletionSource<bool>();

    public async ValueTask<StateView?> UnlockedViewAsync(
        Func<StateView, bool> isLocked,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            // The task is read before the view, so that a completion in between is not missed.
            var completed = Volatile.Read(ref revisionCompleted).Task;
            var current = view;
            if (!isLocked(current))
                return current;
            try
            {
                await completed.WaitAsync(options.RequestTimeout, time, cancellationToken);
            }
            catch (TimeoutException)
            {
                if (view.Applied == current.Applied)
                    return null;
            }
        }
    }

    void ReleaseLockedReads(StateView previous, StateView published)
    {
        if (previous.Incomplete is { } sliced && sliced.Revision != published.Incomplete?.Revision)
            Interlocked.Exchange(ref revisionCompleted, NewCompletionSource<bool>()).SetResult(true);
    }
}
