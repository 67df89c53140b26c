/**
 * Returns a view of a context with some members overridden, for a strategy that delegates to components. All
 * other members are forwarded, so revoking the context also revokes the view.
 */
export function overrideContext<Altered extends object>(context: object, own: Partial<Altered>): Altered {
  return new Proxy(own, {
    get(_, key) {
      if (Object.hasOwn(own, key)) return own[key as keyof typeof own];
      const value: unknown = Reflect.get(context, key, context);
      return typeof value === 'function' ? value.bind(context) : value;
    },
  }) as Altered;
}
