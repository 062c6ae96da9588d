import { createContext, useContext, useId, useLayoutEffect, useRef, useState, type ReactNode } from 'react';
import { createPortal } from 'react-dom';
import { useChange } from '../api/queries';
import type { Right } from '../api/types';
import { useRight } from '../app/rights';
import { t } from '../i18n';
import { Icon } from './Icon';
import { Form } from './Inputs';
import { ErrorNotice } from './States';
import { toast } from './Toasts';

/** Closes the dialog, by removing it. */
export const CloseContext = createContext<() => void>(() => undefined);

type Size = 'normal' | 'wide' | 'drawer';

/** The browser's modal dialog traps the focus, closes on Escape and gives the focus back. */
export function Dialog(props: { title: string; size?: Size; isLocked?: boolean; children: ReactNode }) {
  const { title, size = 'normal', isLocked, children } = props;
  const close = useContext(CloseContext);
  const ref = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    dialog?.querySelector<HTMLElement>('input, select, textarea')?.focus();
    return () => dialog?.close();
  }, []);
  return createPortal(
    <dialog
      ref={ref}
      className={size}
      aria-labelledby={titleId}
      onCancel={(event) => isLocked && event.preventDefault()}
      // A second Escape cannot be prevented.
      onClose={(event) => event.target === ref.current && (isLocked ? ref.current.showModal() : close())}
    >
      <header className="row spread">
        <h2 id={titleId}>{title}</h2>
        <button type="button" className="quiet" aria-label={t('Close')} disabled={isLocked} onClick={close}>
          <Icon name="close" />
        </button>
      </header>
      {children}
    </dialog>,
    document.body,
  );
}

/** What `onSubmit` returns if the user has more to do. */
export const STAY_OPEN = Symbol();

export interface FormDialogProps {
  title: string;
  submitLabel?: string;
  /** May return what to report. */
  onSubmit: () => Promise<unknown>;
  /** A change that has been sent cannot be cancelled, so the dialog stays until its result is known. */
  isChange?: boolean;
  isDangerous?: boolean;
  /** The state of the form. An error is shown only as long as the state that has caused it. */
  form?: string;
  disabled?: boolean;
  size?: Size;
  children?: ReactNode;
}

/** Use ChangeDialog for anything that changes the cluster. */
export function FormDialog(props: FormDialogProps) {
  const { title, submitLabel, onSubmit, isChange, isDangerous, form, disabled, size, children } = props;
  const close = useContext(CloseContext);
  const submit = useChange<void, string | undefined>(async () => {
    const result = await onSubmit();
    if (result === STAY_OPEN) return;
    toast(typeof result === 'string' ? result : t('Done: {action}', { action: title }));
    close();
  });
  const isLocked = isChange && submit.isPending;
  return (
    <Dialog title={title} size={size} isLocked={isLocked}>
      <Form className="stack" onSubmit={() => submit.mutate(form)}>
        {children}
        <ErrorNotice error={submit.variables === form ? submit.error : null} />
        <footer className="row end">
          <button type="button" disabled={isLocked} onClick={close}>
            {t('Cancel')}
          </button>
          <button className={isDangerous ? 'primary danger' : 'primary'} disabled={disabled || submit.isPending}>
            {submit.isPending ? t('Working…') : (submitLabel ?? t('Save'))}
          </button>
        </footer>
      </Form>
    </Dialog>
  );
}

/** Its children change the cluster, so they are left out for a user without the right, and in read-only mode. */
export function Writable({ right = 'administer', children }: { right?: Right; children: ReactNode }) {
  return useRight(right) ? children : null;
}

/** A button that opens its child, a dialog that changes the cluster. */
export function Action(props: {
  label: string;
  right?: Right;
  className?: string;
  disabled?: boolean;
  children: ReactNode;
}) {
  const [isOpen, setOpen] = useState(false);
  return (
    <Writable right={props.right}>
      <button type="button" className={props.className} disabled={props.disabled} onClick={() => setOpen(true)}>
        {props.label}
      </button>
      {isOpen && <CloseContext value={() => setOpen(false)}>{props.children}</CloseContext>}
    </Writable>
  );
}

export function NameList({ names }: { names: string[] }) {
  return <div className="names">{names.join(', ')}</div>;
}
