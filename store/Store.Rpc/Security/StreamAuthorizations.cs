using System.Collections.Concurrent;
using Store.Node.Loop;
using Store.State.Auth;

namespace Store.Rpc.Security;

/// <summary>Tracks the long-lived calls on this member and rechecks all of them when users or roles change.</summary>
/// <param name="current">Returns the latest users and roles.</param>
public sealed class StreamAuthorizations(Func<AuthView> current) : IThreadPoolWorkItem
{
    readonly ConcurrentDictionary<StreamAuthorization, bool> open = new();
    AuthView? published;
    int isQueued;

    public AuthView Current => current();

    public static StreamAuthorizations Create(INode node)
    {
        var calls = new StreamAuthorizations(() => node.View.Auth);
        node.Published += view => calls.Publish(view.Auth);
        return calls;
    }

    /// <summary>Starts tracking a call. Tracking stops when the returned object is disposed.</summary>
    public StreamAuthorization Open()
    {
        var call = new StreamAuthorization(this);
        open[call] = true;
        return call;
    }

    public void Remove(StreamAuthorization call) => open.TryRemove(call, out _);

    /// <summary>
    /// Schedules a recheck if users or roles have changed. The checks run on the thread pool, because this method is
    /// called on the consensus thread for every published view.
    /// </summary>
    public void Publish(AuthView view)
    {
        if (ReferenceEquals(view, published))
            return;
        published = view;
        if (Interlocked.Exchange(ref isQueued, 1) == 0)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        Interlocked.Exchange(ref isQueued, 0);
        foreach (var (call, _) in open)
            call.Recheck();
    }
}
