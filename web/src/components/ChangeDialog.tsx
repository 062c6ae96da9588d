// The dialog of every change: preview, confirm, apply.
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { appliedChanges, applyChange, previewChange, type ChangeRequest } from '../api/changes';
import { ApiError } from '../api/client';
import type { PlannedChange, Preview } from '../api/types';
import { t } from '../i18n';
import { ChangePreview, resourceName } from './ChangePreview';
import { FormDialog, STAY_OPEN, type FormDialogProps } from './Dialog';
import { Checkbox, Input } from './Inputs';
import { ErrorNotice, Notice } from './States';

const TYPING_PAUSE_MS = 200;

interface Props<Data> extends Pick<FormDialogProps, 'title' | 'submitLabel' | 'disabled' | 'size'> {
  /** What the form asks for now. Throws a message for the user if it is not valid. */
  requests: () => ChangeRequest<Data>[];
  /** Shows the preview without waiting for a click. For dialogs with little to fill in. */
  previewAtOnce?: boolean;
  /** The old values that the form was filled from, by their names in a preview. A missing one was not set. */
  seen?: Record<string, string | null | undefined>;
  /** Runs before the change is applied, and throws to prevent it. */
  check?: () => Promise<void>;
  /** May return what to report. */
  onDone?: (first: Data) => string | void;
  children?: ReactNode;
}

/** The previews of one state of the form, and what the user has replied to them. */
interface Review {
  form: string;
  previews: Preview[];
  isShown: boolean;
  /** The cluster differs from what the user has seen. */
  hasConflict: boolean;
  typed?: string;
  acceptsConflict?: boolean;
}

const changesOf = (previews: Preview[]) => previews.flatMap(({ changes }) => changes);

/** What the user types to confirm the losses, if there are any. */
function nameToType(changes: PlannedChange[]): string | undefined {
  const names = [...new Set(changes.filter(({ harm }) => harm).map(resourceName))];
  return names.length > 1 ? `${names[0]} +${names.length - 1}` : names[0];
}

function isConfirmed({ previews, hasConflict, acceptsConflict, typed = '' }: Review): boolean {
  // An input cannot hold line breaks, which the name of a group can.
  const compact = (text: string) => text.replace(/\s/g, '');
  const name = nameToType(changesOf(previews));
  return (!hasConflict || Boolean(acceptsConflict)) && (name === undefined || compact(typed) === compact(name));
}

/** Takes a step for each request in turn, and then throws one error that lists every failure. */
async function forEach<Data, Result>(
  requests: ChangeRequest<Data>[],
  step: (request: ChangeRequest<Data>, index: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const failures: string[] = [];
  for (const [index, request] of requests.entries()) {
    try {
      results.push(await step(request, index));
    } catch (error) {
      if (requests.length === 1) throw error;
      const { params } = request.init as { params?: { path?: object } };
      failures.push(`${Object.values(params?.path ?? {}).join(' ')}: ${(error as Error).message}`);
    }
  }
  if (failures.length === 0) return results;
  throw new Error(
    [t('{failed} of {all} failed:', { failed: failures.length, all: requests.length }), ...failures].join('\n'),
  );
}

function formOf(requests: () => ChangeRequest[]): string {
  try {
    return JSON.stringify(requests());
  } catch (error) {
    return String(error);
  }
}

function Confirmation({ review, onChange }: { review: Review; onChange: (review: Review) => void }) {
  const changes = changesOf(review.previews);
  const name = nameToType(changes);
  return (
    <>
      {review.hasConflict && (
        <Notice>{t('This has changed since you last saw it. The preview shows what your change would do now.')}</Notice>
      )}
      <ChangePreview changes={changes} />
      {review.hasConflict && (
        <Checkbox
          label={t('Make this change anyway')}
          value={Boolean(review.acceptsConflict)}
          onChange={(acceptsConflict) => onChange({ ...review, acceptsConflict })}
        />
      )}
      {name !== undefined && (
        <Input
          label={t('Type {name} to confirm', { name })}
          value={review.typed ?? ''}
          onChange={(typed) => onChange({ ...review, typed })}
        />
      )}
    </>
  );
}

/** A harmless change is applied with one click. A loss or a conflict is shown first, and needs a reply. */
export function ChangeDialog<Data>({ requests, previewAtOnce, check, onDone, children, ...props }: Props<Data>) {
  const [seen] = useState(props.seen);
  const [lastReview, setReview] = useState<Review>();
  const [failure, setFailure] = useState<{ form: string; error?: Error }>();
  const form = formOf(requests);
  const review = lastReview?.form === form ? lastReview : undefined;

  const loadReview = async (): Promise<Review> => {
    const previews = await forEach(requests(), previewChange);
    const values = changesOf(previews).flatMap(({ values }) => values);
    const hasConflict = seen !== undefined && values.some(({ name, old }) => (seen[name] ?? null) !== old);
    const loaded = { form, previews, hasConflict, isShown: false };
    return { ...loaded, isShown: previewAtOnce || !isConfirmed(loaded) };
  };
  const loadLatest = useRef(loadReview);
  useEffect(() => {
    loadLatest.current = loadReview;
  });
  useEffect(() => {
    if (!previewAtOnce) return;
    let isCurrent = true;
    const load = () =>
      loadLatest.current().then(
        (loaded) => isCurrent && setReview(loaded),
        (error: Error) => isCurrent && setFailure({ form, error }),
      );
    const timer = setTimeout(() => void load(), TYPING_PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [previewAtOnce, form]);

  const submit = async () => {
    setFailure((old) => old && { form: old.form });
    const current = review ?? (await loadReview());
    setReview(current);
    if (!review && current.isShown) return STAY_OPEN;
    await check?.();
    const previews = [...current.previews];
    const results = await forEach(requests(), (request, index) =>
      applyChange(request, previews[index] as Preview).catch((error: unknown) => {
        if (!(error instanceof ApiError && error.preview)) throw error;
        previews[index] = error.preview;
        setReview({ form, previews: [...previews], isShown: true, hasConflict: true });
        throw new Error(t('Not changed, because the preview was out of date.'));
      }),
    );
    appliedChanges.set(appliedChanges.get() + 1);
    return onDone?.(results[0] as Data);
  };

  const isLoading = previewAtOnce && !review && failure?.form !== form;
  return (
    <FormDialog
      {...props}
      isChange
      isDangerous={review?.isShown && nameToType(changesOf(review.previews)) !== undefined}
      disabled={props.disabled || form === '[]' || isLoading || (review?.isShown && !isConfirmed(review))}
      form={form}
      onSubmit={submit}
    >
      {children}
      {isLoading && <p className="muted">{t('Loading…')}</p>}
      <ErrorNotice error={(!review && failure?.form === form && failure.error) || null} />
      {review?.isShown && <Confirmation review={review} onChange={setReview} />}
    </FormDialog>
  );
}
