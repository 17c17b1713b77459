using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>Builds the commands that the messages of an undo suggest, for the same cluster and user.</summary>
public interface IUndoCommands
{
    /// <summary>Undoes the latest deletion of an object.</summary>
    string UndoDeletion(KubernetesKey key);

    /// <summary>Writes an earlier version of an object to its key, bypassing the API server.</summary>
    string UndoRaw(KubernetesKey key, long revision);

    string ListDeletions();

    /// <summary>Lists the changes of an object, including those that only backups contain.</summary>
    string ListOlderChanges(KubernetesKey key);

    string HelmRollback(string release, int revision, string namespaceName);
}
