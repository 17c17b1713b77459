using System.Collections.Concurrent;
using Store.Node.Replication;
using Store.State;

namespace Store.Rpc.Security;

/// <summary>The long-lived calls of this member. All of them are checked again when users or roles change.</summary>
/// <param name="current">Returns the newest users and roles.</param>
public sealed class StreamAuthorizations(Func<AuthView> current) : IThreadPoolWorkItem
{
    readonly ConcurrentDictionary<StreamAuthorization, bool> open = new();
    AuthView? published;
    int isQueued;

    public AuthView Current => current();

    public static StreamAuthorizations Of(INode loop)
    {
        var calls = new StreamAuthorizations(() => loop.View.Auth);
        loop.Published += view => calls.Publish(view.Auth);
        return calls;
    }

    /// <summary>Tracks a call until the result is disposed.</summary>
    public StreamAuthorization Open()
    {
        var call = new StreamAuthorization(this);
        open[call] = true;
        return call;
    }

    public void Remove(StreamAuthorization call) => open.TryRemove(call, out _);

    /// <summary>Called on the consensus thread for every view, so the checks run on the thread pool.</summary>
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
