using Store.State.Views;

namespace Store.Node.Loop;

/// <summary>
/// Shares the latest <see cref="StateView"/> with other threads, and lets reads wait for a revision that is being
/// applied in slices. Only the replica thread publishes.
/// </summary>
sealed class PublishedView(StateView initial, TimeSpan requestTimeout, TimeProvider time)
{
    volatile StateView current = initial;
    TaskCompletionSource revisionCompleted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public StateView Current => current;

    public void Publish(StateView view)
    {
        var previous = current;
        current = view;
        if (previous.Incomplete is not { } sliced || sliced.Revision == view.Incomplete?.Revision)
            return;
        var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref revisionCompleted, next).SetResult();
    }

    /// <inheritdoc cref="INode.UnlockedViewAsync"/>
    public async ValueTask<StateView?> UnlockedAsync(
        Func<StateView, bool> isLocked,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            // The task is read before the view, so that a completion in between is not missed.
            var completed = Volatile.Read(ref revisionCompleted).Task;
            var view = current;
            if (!isLocked(view))
                return view;
            try
            {
                await completed.WaitAsync(requestTimeout, time, cancellationToken);
            }
            catch (TimeoutException)
            {
                if (current.Applied == view.Applied)
                    return null;
            }
        }
    }
}
