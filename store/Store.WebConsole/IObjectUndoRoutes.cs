using Microsoft.AspNetCore.Http;

namespace Store.WebConsole;

/// <summary>The routes under /local/restore/, which undo changes to Kubernetes objects.</summary>
public interface IObjectUndoRoutes
{
    Task PlanAsync(HttpContext http);

    Task ApplyAsync(HttpContext http);

    Task CancelAsync(HttpContext http);
}
